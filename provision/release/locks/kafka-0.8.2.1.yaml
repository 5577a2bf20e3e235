# Written by lockgen from org.apache.kafka:kafka_2.10:0.8.2.1: go generate ./provision/...
name: kafka
version: 0.8.2.1
items:
  - place: libs/jline-0.9.94.jar
    maven: jline:jline:0.9.94
    sha256: d8df0ffb12d87ca876271cda4d59b3feb94123882c1be1763b7faf2e0a0b0cbb
    size: 87325
  - place: libs/jopt-simple-3.2.jar
    maven: net.sf.jopt-simple:jopt-simple:3.2
    sha256: 03cdcf897df69932df54ecb629cbdc8cd47734eb0940c672746166623e3758ff
    size: 53244
  - place: libs/junit-3.8.1.jar
    maven: junit:junit:3.8.1
    sha256: b58e459509e190bed737f3592bc1950485322846cf10e78ded1d065153012d70
    size: 121070
  - place: libs/kafka-clients-0.8.2.1.jar
    maven: org.apache.kafka:kafka-clients:0.8.2.1
    sha256: 94dfe2fd1079a690034bc89b159aa12cccb0d612e51a9609b527820c468d0825
    size: 324010
  - place: libs/kafka_2.10-0.8.2.1.jar
    maven: org.apache.kafka:kafka_2.10:0.8.2.1
    sha256: eb4a4b36ce7a135b159fd9de967c60bd694c4f8a2f41801ea3a9f6b4105fd13a
    size: 3991269
  - place: libs/log4j-1.2.16.jar
    maven: log4j:log4j:1.2.16
    sha256: 7ae3fdde7ab0cae4735a2aec04381ad9b6e25c93d24205f3ed315d9866f12fe1
    size: 481535
  - place: libs/lz4-1.2.0.jar
    maven: net.jpountz.lz4:lz4:1.2.0
    sha256: 4346b09eca5dbfe02360774027e1ce055d155cfa9f4094a5ca085a12c9730ad9
    size: 165505
  - place: libs/metrics-core-2.2.0.jar
    maven: com.yammer.metrics:metrics-core:2.2.0
    sha256: 6b7a14a6f34c10f8683f7b5e2f39df0f07b58c7dff0e468ebbc713905c46979c
    size: 82123
  - place: libs/netty-3.7.0.Final.jar
    maven: io.netty:netty:3.7.0.Final
    sha256: aa44be64442b9cbc5edd521476b9f1c272eec6a53dca104cf3032f42ad20ff89
    size: 1208356
  - place: libs/scala-library-2.10.4.jar
    maven: org.scala-lang:scala-library:2.10.4
    sha256: edd242badea8ca17285948e486291d361668251fdc297dcc7e934d25b7df2035
    size: 7126372
  - place: libs/slf4j-api-1.7.2.jar
    maven: org.slf4j:slf4j-api:1.7.2
    sha256: 3bae789b401333b2a1d1603b7fa573e19908628191707203f6eb708cdee2c052
    size: 26083
  - place: libs/slf4j-log4j12-1.6.1.jar
    maven: org.slf4j:slf4j-log4j12:1.6.1
    sha256: cbae818e0d2e020f0c850c4b9c7c169b1ed99311da23e9a3efe66ce60e8795ba
    size: 9753
  - place: libs/snappy-java-1.1.1.6.jar
    maven: org.xerial.snappy:snappy-java:1.1.1.6
    sha256: 265c1a30c6b440a8a232feff6b5174b9a519bc80d8ab443e60285ecda8439bd5
    size: 592319
  - place: libs/zkclient-0.3.jar
    maven: com.101tec:zkclient:0.3
    sha256: a1e34ece376302926fec8895998c64a4247fcf17e4dad1826d732dd02289b49c
    size: 64009
  - place: libs/zookeeper-3.4.6.jar
    maven: org.apache.zookeeper:zookeeper:3.4.6
    sha256: 8a375a1ef98cbc0e1f6e9dfd0d96d914b74d37ad00b4bf81beb77fa8f34d33ae
    size: 792964
