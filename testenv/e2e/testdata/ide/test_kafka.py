from confluent_kafka import Message, Producer


def test_first_record_has_offset_0(kafka: dict[str, str]) -> None:
    reports: list[Message] = []
    producer = Producer({"bootstrap.servers": kafka["KAFKA_BOOTSTRAP_SERVERS"]})
    producer.produce("orders", b"order", partition=0, on_delivery=lambda _, message: reports.append(message))
    producer.flush(120)
    assert reports[0].error() is None
    assert reports[0].offset() == 0
