
import pulumi

one = weir.get_topic(name="shop.orders")
[listed] = weir.get_topics(prefix="shop.").topics
pulumi.export("one", f"getTopic: {one.name} {one.partitions} {one.replication_factor} {one.config['retention.ms']}")
pulumi.export(
    "listed",
    f"getTopics: {listed.name} {listed.partitions} {listed.replication_factor} {listed.config['retention.ms']}",
)
pulumi.export("read", weir.Topic.get("read", "shop.orders").partitions.apply(lambda count: f"get: {count}"))
