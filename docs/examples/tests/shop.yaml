topics:
  - {name: shop.orders}
users:
  shop:
    write: [shop.orders]
