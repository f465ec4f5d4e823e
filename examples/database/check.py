"""Checks that each order has its row. Exit status 1 reports a violation.

odradek sim serve --seeds 1-10 --input orders --check 'python3 check.py' -- python3 wrong.py
"""

import json
import os
import sqlite3
import sys

database = sqlite3.connect(os.environ["ODRADEK_SIM_SHARED"] + "/shop.db")
amounts = dict(database.execute("SELECT id, amount FROM orders"))

with open(os.environ["ODRADEK_SIM_INPUT"]) as lines:
    orders = [json.loads(json.loads(line)["value"]) for line in lines]

for order in orders:
    # The words "record ID" make the simulator tell that record's story.
    if order["id"] not in amounts:
        sys.exit(f"record {order['id']} has no row")
    if amounts[order["id"]] != order["amount"]:
        sys.exit(f"record {order['id']} has a row with the wrong amount")

for extra in sorted(amounts.keys() - {order["id"] for order in orders}):
    sys.exit(f"record {extra} has a row, but is not a committed order")
