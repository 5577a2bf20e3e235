# Replaces the example's application. Python comes from the host, because no registry may be reachable.
services:
  shop:
    image: ${IMAGE}
    command: python3 /guest/tests/shop.py
    environment: [PYTHONPATH=/guest/python]
    volumes: ["/usr:/usr:ro", "..:/guest:ro"]
