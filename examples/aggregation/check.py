"""Checks each key's total against the input. Exit status 1 reports a violation.

odradek sim serve --seeds 1-10 --input orders --keys 10 --check 'python3 check.py' \\
    -- python3 wrong.py
"""

import json
import os
import sqlite3
import sys

database = sqlite3.connect(os.environ["ODRADEK_SIM_SHARED"] + "/shop.db")

with open(os.environ["ODRADEK_SIM_INPUT"]) as lines:
    orders = [json.loads(json.loads(line)["value"]) for line in lines]

problems = []
for key in sorted({order["key"] for order in orders}):
    amounts = [order["amount"] for order in orders if order["key"] == key]
    row = database.execute("SELECT orders, amount FROM totals WHERE key = ?", [key]).fetchone()
    count, total = row or (0, 0)
    if (count, total) == (len(amounts), sum(amounts)):
        continue
    problem = f"{key} has the total {total} instead of {sum(amounts)}"
    # Record r7 has the amount 7, so a difference of one order identifies it. The words
    # "record ID" make the simulator tell that record's story.
    if count == len(amounts) + 1:
        problem += f": record r{total - sum(amounts)} was counted twice"
    if count == len(amounts) - 1:
        problem += f": record r{sum(amounts) - total} was not counted"
    problems.append(problem)

if problems:
    sys.exit("\n".join(problems))
