# previews: thumbnails and PDF versions of files, made by other programs in a sandbox.
gabion_component(gateway_previews COLD LINK common gateway_objects PkgConfig::seccomp)
