#!/usr/bin/env bash
# Gradescope runs this once, when it builds the autograder. Its Ubuntu 22.04 has versions of Python,
# bubblewrap and Go that are too old for the grader, so all three come from conda-forge.
set -euo pipefail
cd "${AUTOGRADER:-/autograder}"
umask 022  # submissions run as another user, who must be able to read these programs

apt-get update -qq
apt-get install -qq --yes python3-venv libseccomp2

# py-rattler is the conda project's library for installing packages.
python3 -m venv installer
installer/bin/pip install --quiet "py-rattler==0.30.*"
installer/bin/python - <<'END'
import asyncio
from pathlib import Path

import rattler


async def install():
    names = ["python 3.15.*", "pip", "bubblewrap >=0.8", "go-nocgo >=1.19"]
    machine = rattler.VirtualPackage.detect()
    packages = await rattler.solve(["conda-forge"], names, virtual_packages=machine)
    await rattler.install(packages, Path("python").absolute(), show_progress=False)


asyncio.run(install())
END
python/bin/python -m pip install --quiet msgspec cloudpickle psutil

# Each submission gets a new container, so the project's seed must be part of the image.
if [ -e source/project-seed.txt ]; then
    mv source/project-seed.txt .
else
    python/bin/python -c "import secrets; print(secrets.randbits(128))" > project-seed.txt
fi
chmod 600 project-seed.txt

# If the grader can't start, the build fails now, and not the first student's submission.
PYTHONPATH=source python/bin/python -m raftcore grade --help > /dev/null
