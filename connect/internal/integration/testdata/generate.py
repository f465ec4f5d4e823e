"""Records what Pydantic, protoc and Avro's Java tools produce for the models in this directory.

Usage: python generate.py AVRO_TOOLS_JAR > samples.jsonl
It needs a JDK, pydantic, grpcio-tools and fastavro. See fidelity_tools_test.go for the format.
"""

import base64
import datetime
import decimal
import enum
import importlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import uuid
from typing import Annotated, Any, Literal

import fastavro
from pydantic import BaseModel, Field

HERE = pathlib.Path(__file__).resolve().parent


def encode(raw):
    return base64.b64encode(raw).decode()


def emit(name, kind, schema, payloads, meanings):
    sample = {"name": name, "format": kind, "schema": schema, "meanings": meanings}
    print(json.dumps(sample | {"payloads": [encode(p) for p in payloads]}))


def run(*command):
    subprocess.run(command, check=True, stdout=sys.stderr)


class State(str, enum.Enum):
    NEW = "new"
    PAID = "paid"


class Card(BaseModel):
    kind: Literal["card"] = "card"
    number: str


class Voucher(BaseModel):
    kind: Literal["voucher"] = "voucher"
    points: int


class Category(BaseModel):
    name: str
    parent: "Category | None" = None


class Order(BaseModel):
    id: uuid.UUID = uuid.UUID(int=7)
    price: decimal.Decimal
    reference: int | str
    payment: Annotated[Card | Voucher, Field(discriminator="kind")]
    currency: str | None = "EUR"
    state: State | Literal["lost"] | None = State.NEW
    due: datetime.datetime | datetime.date = datetime.date(2026, 7, 1)
    wait: datetime.timedelta = datetime.timedelta(hours=36)
    weight: int | float = 0.1
    place: tuple[float, str] = (50.08, "Praha")
    sizes: list[int | None] = [1, None]
    stock: dict[int, decimal.Decimal] = {1: decimal.Decimal("0.10")}
    extra: dict[str, Any] = {}
    anything: Any = "null"
    category: Category | None = Field(None, alias="product category")


def pydantic_samples():
    category = {"product category": Category(name="tea", parent=Category(name="drinks"))}
    orders = [
        Order(price="19.90", reference="007", payment=Card(number="1"), **category),
        Order(price="-1E+3", reference=7, payment=Voucher(points=2**63 - 1), currency=None,
              state=None, due="2026-07-01T12:00:00.000001+02:00", weight=3, anything=None,
              extra={"a": [None, "1", 2**64]}),
    ]
    payloads = [order.model_dump_json(by_alias=True).encode() for order in orders]
    for mode in "validation", "serialization":
        schema = json.dumps(Order.model_json_schema(mode=mode))
        emit("pydantic-" + mode, "JSON", schema, payloads, [json.loads(p) for p in payloads])


def protoc_samples():
    run(sys.executable, "-m", "grpc_tools.protoc", f"-I{HERE}", "--python_out=.", "shop.proto")
    sys.path.append(os.getcwd())
    shop = importlib.import_module("shop_pb2")
    same = {
        "id": 2**64 - 1, "note": "", "state": "PAID", "limit": {"value": 0},
        "history": [{"key": "state", "value": "paid"}, {"key": "state", "value": "sent"}],
        "wait": {"seconds": -1, "nanos": -5}, "extra": {"a": [None, "1", 1.5]},
        "category": {"name": "tea", "parent": {"name": "drinks"}},
    }
    full = shop.Order(points=0, labels={-1: b"\0"}, created={"seconds": -1, "nanos": 10**6}, **same)
    meanings = [
        same | {"payment_0": {"points": 0}, "labels": [[-1, {"$bytes": "AA=="}]],
                "created": {"$timestamp-millis": -999}},
        {"id": 0, "state": "NEW", "history": [], "labels": []},
    ]
    # Python's serializer registers the descriptor instead of the source.
    schema = encode(shop.DESCRIPTOR.serialized_pb)
    emit("protoc", "PROTOBUF", schema, [full.SerializeToString(), b""], meanings)


def avro_meaning(schema, value, named):
    if value is None:
        return None
    if isinstance(schema, list):
        branches = [branch for branch in schema if branch != "null"]
        if not isinstance(value, tuple):
            value = {int: "long", str: "string"}[type(value)], value
        meaning = avro_meaning(*value, named)
        return meaning if len(branches) == 1 else {value[0].split(".")[-1]: meaning}
    if isinstance(schema, str):
        schema = named.get(schema, {"type": schema})
    kind, logical = schema["type"], schema.get("logicalType", "")
    if logical == "decimal":
        return {"$decimal": f"{int.from_bytes(value, 'big', signed=True)}e-{schema['scale']}"}
    if "time" in logical or logical == "date" or kind == "float":
        return {"$" + (logical or kind): value}
    if kind == "record":
        return {f["name"]: avro_meaning(f["type"], value[f["name"]], named) for f in schema["fields"]}
    if kind == "array":
        return [avro_meaning(schema["items"], item, named) for item in value]
    if kind == "map":
        return {key: avro_meaning(schema["values"], item, named) for key, item in value.items()}
    return {"$bytes": encode(value)} if isinstance(value, bytes) else value


def avro_samples(jar):
    run("java", "-jar", jar, "idl", HERE / "shop.avdl", "idl.avsc")
    run("java", "-jar", jar, "compile", "-string", "-bigDecimal", "schema", "idl.avsc", ".")
    run("javac", "-cp", f"{jar}:.", "-d", ".", HERE / "Models.java")
    run("java", "-cp", f"{jar}:.", "Models")
    fastavro.read.LOGICAL_READERS.clear()
    for name in "specific", "reflect":
        with open(name + ".avro", "rb") as file:
            reader = fastavro.block_reader(file, return_record_name=True)
            blocks = list(reader)
        text, named = reader.metadata["avro.schema"], {}
        schema = fastavro.parse_schema(json.loads(text), named)
        payloads = [block.bytes_.getvalue() for block in blocks]
        meanings = [avro_meaning(schema, value, named) for block in blocks for value in block]
        emit("avro-" + name, "AVRO", text, payloads, meanings)
        if name == "specific":
            emit("avro-idl", "AVRO", pathlib.Path("idl.avsc").read_text(), payloads, meanings)


if __name__ == "__main__":
    tools = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        pydantic_samples()
        protoc_samples()
        avro_samples(tools)
