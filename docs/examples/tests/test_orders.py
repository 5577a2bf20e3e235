# Requires confluent-kafka. Usage: ops test --brokers 3 --include shop.yaml -- python3 -m unittest
import os
import subprocess
import unittest
from pathlib import Path

from confluent_kafka import Message, Producer


class Orders(unittest.TestCase):
    def test_survive_killed_leader(self) -> None:
        lines = Path(os.environ["KAFKA_CLIENTS_DIR"], "shop/librdkafka.conf").read_text().splitlines()
        settings = dict(line.split("=", 1) for line in lines if not line.startswith("#"))
        producer = Producer({**settings, "enable.idempotence": "true"})
        self.produce(producer)
        leader = producer.list_topics("shop.orders", 30).topics["shop.orders"].partitions[0].leader
        subprocess.run(["ops", "fault", "kill", f"kafka-{leader + 1}"], check=True)
        self.assertEqual(self.produce(producer).offset(), 1)

    def produce(self, producer: Producer) -> Message:
        reports: list[Message] = []
        producer.produce("shop.orders", b"order", on_delivery=lambda _, message: reports.append(message))
        producer.flush(120)
        self.assertIsNone(reports[0].error())
        return reports[0]
