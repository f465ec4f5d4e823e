"""Prints pydantic.jsonl: for each type, the schema of a model with one field, and its records."""

import json
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum
from typing import Annotated, Any, Literal, NamedTuple
from uuid import UUID

from pydantic import BaseModel, Field, create_model


class Color(Enum):
    RED = "red"
    NULL = "null"


class Level(IntEnum):
    LOW = 1


class Point(NamedTuple):
    x: int
    label: str


class Paid(BaseModel):
    kind: Literal["paid"] = "paid"
    amount: Decimal


class Sent(BaseModel):
    kind: Literal["sent"] = "sent"
    note: str | None = "none"


class Entry(BaseModel):
    key: str
    value: int


class Tree(BaseModel):
    price: Decimal
    note: str | None = "none"
    children: list["Tree"] = []


PRICE = Decimal("12.50")
NOON = datetime(2026, 3, 1, 12, 0, 0, 123456, UTC)
TEXTS = ["", "12", "null", '"a"', "é\n😀"]
LEAF = Tree(price=PRICE, note=None)

# The type, the outline of its field in the data model or "error", and values.
CASES: list[tuple[Any, str, list[Any]]] = [
    (Decimal, "Json?", [PRICE, Decimal("1E+30")]),
    (Decimal | None, "Json?", [PRICE, None]),
    (list[Decimal], "[Json?]", [[], [PRICE]]),
    (str | None, "string?", [*TEXTS, None]),
    (Literal["a"], "string", ["a"]),
    (Literal["a", None], "string?", ["a", None]),
    (Literal["1", 1, 2.5], "Json?", ["1", 1, 2.5]),
    (Color | None, "string?", [Color.NULL, None]),
    (Color | Literal["other"], "string", [Color.RED, "other"]),
    (Level, "int64", [Level.LOW]),
    (UUID | str, "string", [UUID(int=1), *TEXTS]),
    (datetime | date | None, "string?", [NOON, NOON.replace(tzinfo=None), NOON.date(), None]),
    (time | timedelta, "string", [NOON.timetz(), timedelta(days=-1, microseconds=1)]),
    (int | str, "Json?", [12, 2**70, *TEXTS]),
    (int | float, "Json?", [2**53 + 1, 0.1, 1e300]),
    (int, "int64", [2**63 - 1, -(2**63)]),
    (int, "error", [2**63]),
    (float, "float64", [0.1, 5e-324, 1e22]),
    (bytes, "string", [b"abcd"]),
    (tuple[int, str], "Json?", [(2**70, "a")]),
    (tuple[str, ...], "[string]", [("a", "a")]),
    (Point, "Json?", [Point(1, "a")]),
    (set[int], "[int64]", [{1}]),
    (dict[int, str | None], "<string string?>", [{}, {1: None, 2: "a"}]),
    (dict[Color, Decimal], "<string Json?>", [{Color.RED: PRICE}]),
    (dict[str, Any], "Json?", [{"a": [None, 2**70, {"b": "c"}]}]),
    (Any, "Json?", [None, True, [], *TEXTS]),
    (list[Entry], "[{key string, value int64}]", [[Entry(key="a", value=n) for n in (1, 2)]]),
    (Sent | None, "{kind string?, note string?}?", [Sent(note=None), None]),
    (Annotated[Paid | Sent, Field(discriminator="kind")], "Json?", [Paid(amount=PRICE), Sent()]),
    (
        Tree,
        "{price Json?, note string?, children [{price Json?, note string?, children Json?}]?}",
        [Tree(price=PRICE, children=[Tree(price=PRICE, children=[LEAF])])],
    ),
]

for annotation, outline, values in CASES:
    model = create_model("M", v=(annotation, ...))
    schema = json.dumps(model.model_json_schema(), separators=(",", ":"))
    records = ",".join(model(v=value).model_dump_json() for value in values)
    print(f'{{"Outline":"{outline}","Schema":{schema},"Records":[{records}]}}')
