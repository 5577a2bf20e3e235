topics:
  - {name: shop.orders, partitions: 6, config: {min.insync.replicas: 2, cleanup.policy: compact, local.retention.ms: 1000}}
users:
  shop: {write: [shop.orders], read: [billing.invoices, "prices.*"], groups: ["shop.*"]}
connectors:
  - {name: shop-sink, class: com.example.Sink, config: {topics: shop.orders}, secrets: {password: shopDb}}
