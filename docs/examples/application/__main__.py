import pulumi_weir as weir

weir.Topic(
    "orders",
    name="shop.orders",
    partitions=3,
    replication_factor=3,
    config={"retention.ms": "604800000"},
)
