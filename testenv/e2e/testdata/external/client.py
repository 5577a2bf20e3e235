"""Usage: client.py TOPIC STOP_FILE DIRECTORY...

Produces and consumes with the librdkafka.conf of each directory, and logs every record to librdkafka.log there. It produces
until the stop file exists, and consumes until it is killed.
"""
import itertools
import pathlib
import sys
import threading
import time

from confluent_kafka import Consumer, Producer

topic, stop = sys.argv[1], pathlib.Path(sys.argv[2])


def produce(settings, name, log):
    producer = Producer(settings)
    for n in itertools.takewhile(lambda _: not stop.exists(), itertools.count()):
        value = f"{name}-{n}"
        producer.produce(topic, value, value, on_delivery=lambda e, r: log(f"failed {e}" if e else f"acked {r.value().decode()}"))
        producer.poll(0)
        time.sleep(0.2)
    producer.flush()
    log(f"flushed {name}")


def consume(settings, name, log):
    consumer = Consumer(settings | {"group.id": name, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error():  # librdkafka retries; the test fails if no more records arrive
            print(name, record.error(), file=sys.stderr)
        else:
            log(f"consumed {record.value().decode()}")


def run(task, directory):
    def log(line):
        with open(directory / "librdkafka.log", "a") as file:
            file.write(line + "\n")

    lines = (directory / "librdkafka.conf").read_text().splitlines()
    try:
        task(dict(line.split("=", 1) for line in lines if not line.startswith("#")), f"librdkafka-{directory.name}", log)
    except Exception as e:
        log(f"failed {e}")


for task, directory in itertools.product((produce, consume), sys.argv[3:]):
    threading.Thread(target=run, args=(task, pathlib.Path(directory))).start()
