# An application whose configuration is the same in every run.
services:
  app:
    image: ${IMAGE}
    command: sh -c 'getent hosts app && echo connected'
networks:
  default:
    name: ${KAFKA_DOCKER_NETWORK}
    external: true
