"""Checks the output of route.py without an argument."""

import json
import os
import sys


def orders(variable):
    with open(os.environ[variable]) as lines:
        return [json.loads(json.loads(line)["value"]) for line in lines]


wanted = {order["id"] for order in orders("ODRADEK_SIM_INPUT") if order["amount"] % 10}
written = {order["id"] for order in orders("ODRADEK_SIM_OUTPUT")}
if wanted - written:
    sys.exit(f"record {min(wanted - written)} has no output")
if written - wanted:
    sys.exit(f"record {min(written - wanted)} was not filtered out")
