"""Tests two services in the simulator. To test yours, copy simulate() and one of the tests.

    pip install -r requirements.txt
    pytest test_faults.py                          # passes
    EXAMPLE_VERSION=wrong pytest test_faults.py    # fails, with the story of a record

odradek must be in PATH. Each test leaves a JUnit report and a timeline in ./odradek-reports.
"""

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

SEEDS = os.environ.get("SEEDS", "1-10")
REPORTS = Path("odradek-reports")
EXAMPLES = Path(__file__).parent.parent
VERSION = os.environ.get("EXAMPLE_VERSION", "right")


def test_database() -> None:
    simulate(
        "database",
        service=EXAMPLES / "database" / f"{VERSION}.py",
        check=EXAMPLES / "database" / "check.py",
        flags=["--input", "orders"],
    )


def test_aggregation() -> None:
    simulate(
        "aggregation",
        service=EXAMPLES / "aggregation" / f"{VERSION}.py",
        check=EXAMPLES / "aggregation" / "check.py",
        flags=["--input", "orders", "--keys", "10"],
    )


def simulate(name: str, service: Path, check: Path, flags: list[str]) -> None:
    """Runs a service through the faults of each seed, and fails the test unless all pass."""
    REPORTS.mkdir(exist_ok=True)
    command = ["odradek", "sim", "serve", "--json", "--seeds", SEEDS, "--jobs", "3", *flags]
    command += ["--junit", f"{REPORTS / name}.xml", "--html", f"{REPORTS / name}.html"]
    command += ["--check", shlex.join([sys.executable, str(check)])]
    command += ["--", sys.executable, str(service)]
    run = subprocess.run(command, capture_output=True, text=True)
    if run.returncode != 0:
        # A result's error has the story, and stderr has the command that runs its seed again.
        lines = [json.loads(line) for line in run.stdout.splitlines()]
        stories = [line["error"] for line in lines if line.get("error")]
        pytest.fail("\n\n".join([*stories, run.stderr]), pytrace=False)
