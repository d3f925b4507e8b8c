#!/usr/bin/env bash
# Gradescope runs this once, when it builds the autograder. It needs Python 3.11 or newer, as in Ubuntu 24.04.
set -euo pipefail
apt-get update -qq
apt-get install -qq --yes python3-venv bubblewrap golang-go
python3 -m venv /autograder/python
/autograder/python/bin/pip install --quiet msgspec cloudpickle

# The project's private seed. Each submission would otherwise get a new one, in its own container.
python3 -c 'import secrets; print(secrets.randbits(128))' > "${AUTOGRADER:-/autograder}/project-seed.txt"
