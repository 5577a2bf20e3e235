from os import environ

from confluent_kafka import Producer

producer = Producer({
    "bootstrap.servers": environ["KAFKA_BOOTSTRAP_SERVERS"],
    "security.protocol": "sasl_ssl",
    "ssl.ca.pem": environ["KAFKA_CA_PEM"],
    "sasl.mechanisms": environ["KAFKA_SASL_MECHANISM"],
    "sasl.username": environ["KAFKA_USER"],
    "sasl.password": environ["KAFKA_PASSWORD"],
})
producer.produce("shop.orders", b"order", on_delivery=lambda error, _: print(error or "delivered"))
producer.flush(120)
