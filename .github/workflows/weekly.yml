# Runs tools/test --full, with one job for each part that tools/test --parts lists.
name: Weekly

on:
  schedule:
    - cron: "23 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    name: List the parts
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          table=$(tools/test --parts)
          echo "$table"
          parts=$(grep -oP '^ *\K\d+(?=  )' <<<"$table" | jq -Rnc '[inputs]')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  part:
    name: Part ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    uses: ./.github/workflows/run-tests.yml
    with:
      debian: "12"
      part: ${{ matrix.part }}
