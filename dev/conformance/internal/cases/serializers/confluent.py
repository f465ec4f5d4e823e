"""Confluent's Python serializers. See ../schemas_clients.go for the arguments and the output."""
import json
import pathlib
import sys

from confluent_kafka import schema_registry as sr
from confluent_kafka.schema_registry import avro, json_schema, protobuf
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

HEADER = "__value_schema_id"
url, prefix, order = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
client = sr.SchemaRegistryClient({"url": url})


def text(name):
    return (pathlib.Path(__file__).parent / name).read_text()


def with_reference(kind, extension, name):
    subject = f"{prefix}/customer.{extension}"
    client.register_schema(subject, sr.Schema(text(f"customer.{extension}"), kind))
    return sr.Schema(text(f"order.{extension}"), kind, [sr.SchemaReference(name, subject, 1)])


def read(record):
    headers = [(HEADER, bytes.fromhex(record["header"]))] if record.get("header") else []
    context = SerializationContext(record["topic"], MessageField.VALUE, headers)
    fresh = sr.SchemaRegistryClient({"url": url})  # with an empty cache
    value = bytes.fromhex(record["value"])
    if record["format"] == "AVRO":
        return avro.AvroDeserializer(fresh)(value, context)
    if record["format"] == "JSON":
        return json_schema.JSONDeserializer(None, schema_registry_client=fresh)(value, context)
    deserializer = protobuf.ProtobufDeserializer(messages[record["message"]], {}, fresh)
    return json_format.MessageToDict(deserializer(value, context))


def write(kind, serializer, value, message=""):
    context = SerializationContext(f"{prefix}-{kind}", MessageField.VALUE, [])
    record = {"format": kind, "topic": context.topic, "message": message,
              "value": serializer(value, context).hex(),
              "header": dict(context.headers).get(HEADER, b"").hex()}
    print(json.dumps({**record, "decoded": read(record)}))


files = json_format.Parse(text("descriptors.json"), descriptor_pb2.FileDescriptorSet())
messages = message_factory.GetMessages(files.file)
for line in sys.stdin:
    record = json.loads(line)
    print(json.dumps({**record, "decoded": read(record)}))
for conf in {}, {"schema.id.serializer": sr.header_schema_id_serializer}:
    schema = with_reference("AVRO", "avsc", "shop.Customer")
    write("AVRO", avro.AvroSerializer(client, schema, conf=conf), order)
    schema = with_reference("JSON", "json", "customer.json")
    write("JSON", json_schema.JSONSerializer(schema, client, conf=conf), order)
    for name in "shop.Order", "shop.Refund":
        value = json_format.ParseDict(order, messages[name]())
        write("PROTOBUF", protobuf.ProtobufSerializer(messages[name], client, conf), value, name)
