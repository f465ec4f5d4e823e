"""Checks the output of Batches.java. Its argument is the same processing.guarantee."""

import json
import os
import sys
from collections import Counter


def records(variable):
    with open(os.environ[variable]) as lines:
        return [json.loads(line) for line in lines]


exact = sys.argv[1] == "exactly_once_v2"
updates = [(r["key"], r["value"].split()) for r in records("ODRADEK_SIM_OUTPUT")]
if exact:
    # Without transactions, a paused instance can overwrite a later update with its own.
    updates = dict(updates).items()
counts = Counter((key, order) for key, orders in updates for order in orders)

for record in records("ODRADEK_SIM_INPUT"):
    count = counts[record["id"][-1], record["id"]]
    if count == 0 or (exact and count > 1):
        sys.exit(f"record {record['id']} is in its batch {count} times")
