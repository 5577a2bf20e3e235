# Usage: ops test --include shop.yaml -- docker compose run --rm shop
services:
  shop:
    image: shop # your application
    user: "65532"
    environment:
      - KAFKA_BOOTSTRAP_SERVERS=${KAFKA_DOCKER_BOOTSTRAP_SERVERS}
      - KAFKA_CA_PEM # librdkafka's ssl.ca.pem, or Java's ssl.truststore.certificates
      - KAFKA_SASL_MECHANISM
      - KAFKA_USER
      - KAFKA_PASSWORD
networks:
  default:
    name: ${KAFKA_DOCKER_NETWORK}
    external: true
