name: Linux
description: Installs the programs that the tests and the packages need, and allows sandboxes and debuggers

runs:
  using: composite
  steps:
    # The runner already has Chromium, node, npm, jq and the compilers.
    - shell: bash
      run: |
        sudo apt-get update
        sudo apt-get install --yes gdb lldb microsocks neovim tinyproxy-bin valgrind
        sudo apt-get install --yes binutils bubblewrap build-essential pkg-config python3-venv
        sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
        sudo sysctl kernel.core_pattern=core kernel.yama.ptrace_scope=0
