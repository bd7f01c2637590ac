# The manual as a searchable site. Install Debian's mkdocs and mkdocs-material, and run `mkdocs serve` or `mkdocs build`.
site_name: Gabion manual
site_dir: build/manual
use_directory_urls: false
strict: true
theme:
  name: material
  font: false # Fonts would be loaded from Google.
  palette:
    primary: teal
    accent: teal
extra_css: [site.css]
markdown_extensions:
  - toc:
      permalink: true
hooks: [tools/manual_site.py] # Takes the navigation from docs/README.md.
