"""Writes an Avro record and reads it back, with a new registry client for each step. The argument is the registry's URL."""
import json
import sys

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.serialization import MessageField, SerializationContext


def registry():
    return SchemaRegistryClient({"url": sys.argv[1], "timeout": 60})


def schema(kind):
    return json.dumps({"type": "record", "name": "Order", "fields": [{"name": "item", "type": kind}]})


with open("client-avro/librdkafka.conf") as file:
    settings = dict(line.strip().split("=", 1) for line in file if not line.startswith("#"))
context = SerializationContext("avro", MessageField.VALUE)

producer = Producer(settings)
producer.produce("avro", AvroSerializer(registry(), schema("string"))({"item": "tea"}, context))
producer.flush(60)

consumer = Consumer({**settings, "group.id": "avro", "auto.offset.reset": "earliest"})
consumer.subscribe(["avro"])
print(AvroDeserializer(registry())(consumer.poll(60).value(), context))
consumer.close()

try:
    registry().register_schema("avro-value", Schema(schema("int"), "AVRO"))
except SchemaRegistryError as error:
    print("incompatible schema:", error.http_status_code)
