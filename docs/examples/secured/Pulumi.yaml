name: shop
runtime: go
options: {refresh: always}
plugins:
  providers:
    - {name: weir, path: /usr/lib/weir}
