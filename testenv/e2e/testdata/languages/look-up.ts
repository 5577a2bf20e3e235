
const provider = new weir.Provider("shop", { bootstrapServers, caCertificate, username, password, saslMechanism });

function describe(t: weir.GetTopicResult): string {
    return `${t.name} ${t.partitions} ${t.replicationFactor} ${t.config["retention.ms"]}`;
}

export const one = weir.getTopicOutput({ name: "shop.orders" }, { provider }).apply(t => `getTopic: ${describe(t)}`);
export const listed = weir.getTopicsOutput({ prefix: "shop." }, { provider })
    .apply(all => `getTopics: ${all.topics.map(describe).join()}`);
export const read = weir.Topic.get("read", "shop.orders", { provider }).partitions.apply(count => `get: ${count}`);
