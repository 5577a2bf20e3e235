# Written by weir; changes by hand are undone.
# What brokers and controllers show. None of it is for each topic or partition: with 2000 partitions
# that would be 20000 lines more.
lowercaseOutputName: true
includeObjectNames:
  - kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec
  - kafka.controller:type=KafkaController,name=*
  - kafka.log:type=LogCleaner,name=DeadThreadCount
  - kafka.log:type=LogCleanerManager,name=uncleanable-partitions-count,logDirectory=*
  - kafka.log:type=LogManager,name=OfflineLogDirectoryCount
  - kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer
  - kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce
  - kafka.server:type=BrokerTopicMetrics,name=*
  - kafka.server:type=KafkaRequestHandlerPool,name=*
  - kafka.server:type=ReplicaManager,name=*
  - kafka.server:type=raft-metrics
  - kafka.server:type=socket-server-metrics,listener=*,networkProcessor=*
rules:
  - pattern: 'kafka.(\w+)<type=(\w+), name=(\w+)PerSec><>Count'
    name: kafka_$1_$2_$3_total
    type: COUNTER
  - pattern: 'kafka.(\w+)<type=(\w+), name=(\w+)><>Value'
    name: kafka_$1_$2_$3
    type: GAUGE
  - pattern: 'kafka.(\w+)<type=(\w+), name=(\w+IdlePercent)><>OneMinuteRate'
    name: kafka_$1_$2_$3
    type: GAUGE
  - pattern: 'kafka.log<type=LogCleanerManager, name=uncleanable-partitions-count, logDirectory="?([^"]+)"?><>Value'
    name: kafka_log_logcleanermanager_uncleanable_partitions
    type: GAUGE
    labels:
      directory: $1
  - pattern: 'kafka.network<type=RequestMetrics, name=TotalTimeMs, request=(\w+)><>(50|99)thPercentile'
    name: kafka_network_requestmetrics_totaltimems
    type: GAUGE
    labels:
      request: $1
      quantile: 0.$2
  - pattern: 'kafka.network<type=RequestMetrics, name=TotalTimeMs, request=(\w+)><>Count'
    name: kafka_network_requestmetrics_requests_total
    type: COUNTER
    labels:
      request: $1
  - pattern: 'kafka.server<type=raft-metrics><>(current-leader|number-of-voters|high-watermark)'
    name: kafka_server_raft_$1
    type: GAUGE
  - pattern: 'kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(\d+)><>failed-authentication-total'
    name: kafka_server_socket_failed_authentication_total
    type: COUNTER
    labels:
      listener: $1
      processor: $2
  - pattern: 'kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(\d+)><>(connection-count|io-wait-ratio)'
    name: kafka_server_socket_$3
    type: GAUGE
    labels:
      listener: $1
      processor: $2
