# Written by lockgen from org.apache.kafka:kafka_2.13:4.4.0, org.apache.kafka:kafka-tools:4.4.0, org.apache.logging.log4j:log4j-slf4j-impl:2.25.5: go generate ./provision/...
name: kafka
version: 4.4.0
items:
  - place: libs/HdrHistogram-2.2.2.jar
    maven: org.hdrhistogram:HdrHistogram:2.2.2
    sha256: 22d1d4316c4ec13a68b559e98c8256d69071593731da96136640f864fa14fad8
    size: 177206
  - place: libs/activation-1.1.1.jar
    maven: javax.activation:activation:1.1.1
    sha256: ae475120e9fcd99b4b00b38329bd61cdc5eb754eee03fe66c01f50e137724f99
    size: 69409
  - place: libs/aopalliance-repackaged-3.0.6.jar
    maven: org.glassfish.hk2.external:aopalliance-repackaged:3.0.6
    sha256: a82b6d1a348324ef88dc807c7cd7aaf633985cbff7b30036fb61a1b86981d840
    size: 27419
  - place: libs/argparse4j-0.7.0.jar
    maven: net.sourceforge.argparse4j:argparse4j:0.7.0
    sha256: 65ceb669d88f63306c680f8088bbf765bbca72d288a61a03703000076c3d3f56
    size: 90347
  - place: libs/caffeine-3.2.0.jar
    maven: com.github.ben-manes.caffeine:caffeine:3.2.0
    sha256: ec411dfdf0c03f25218648ce89861630b71680e5858a9a7278ebac8e55cab3d7
    size: 906581
  - place: libs/classgraph-4.8.179.jar
    maven: io.github.classgraph:classgraph:4.8.179
    sha256: 16558357f234052370109127a45d69a9bd6d8646925594792634486dc48b159d
    size: 576120
  - place: libs/commons-beanutils-1.11.0.jar
    maven: commons-beanutils:commons-beanutils:1.11.0
    sha256: 9e44ba68ec9a3f21286fa2a8bbb003b735c0f69101bb43144b79f4f8aaa74709
    size: 246806
  - place: libs/commons-collections-3.2.2.jar
    maven: commons-collections:commons-collections:3.2.2
    sha256: eeeae917917144a68a741d4c0dff66aa5c5c5fd85593ff217bced3fc8ca783b8
    size: 588337
  - place: libs/commons-digester-2.1.jar
    maven: commons-digester:commons-digester:2.1
    sha256: e0b2b980a84fc6533c5ce291f1917b32c507f62bcad64198fff44368c2196a3d
    size: 196768
  - place: libs/commons-logging-1.3.5.jar
    maven: commons-logging:commons-logging:1.3.5
    sha256: 6d7a744e4027649fbb50895df9497d109f98c766a637062fe8d2eabbb3140ba4
    size: 73737
  - place: libs/commons-validator-1.10.1.jar
    maven: commons-validator:commons-validator:1.10.1
    sha256: ed74711a78d793ca37f6075e4a1e93d107233dfd20d0bb17e32bad88d38e56aa
    size: 203132
  - place: libs/connect-api-4.4.0.jar
    maven: org.apache.kafka:connect-api:4.4.0
    sha256: 1f13c2617cb3ff39924a6d7a1265b3582b09f35c146c1547b38ebd308c8b61eb
    size: 119971
  - place: libs/connect-json-4.4.0.jar
    maven: org.apache.kafka:connect-json:4.4.0
    sha256: 0136d64e5cc05c1597e0dccbba8da83857809f5eb696e24ce1764bf4238646b2
    size: 36016
  - place: libs/connect-runtime-4.4.0.jar
    maven: org.apache.kafka:connect-runtime:4.4.0
    sha256: 521978fca63e4310ab7a40199406fbc4dde026806c06917a2712161f6d5010c3
    size: 839875
  - place: libs/connect-transforms-4.4.0.jar
    maven: org.apache.kafka:connect-transforms:4.4.0
    sha256: d35aca9af5eada32721f751a2d7c53f0ef0eb9ae6bef839250f4b0a9064da4fb
    size: 121434
  - place: libs/hash4j-0.22.0.jar
    maven: com.dynatrace.hash4j:hash4j:0.22.0
    sha256: 23028a3fd006e530bf495f551083208187cafd8f80624d048eba56442f16a50e
    size: 316573
  - place: libs/hk2-api-3.0.6.jar
    maven: org.glassfish.hk2:hk2-api:3.0.6
    sha256: c049a21a9fd9316c7e291a2bc28835f70d25affb623dc1599a83b6b84ec83a4f
    size: 207576
  - place: libs/hk2-locator-3.0.6.jar
    maven: org.glassfish.hk2:hk2-locator:3.0.6
    sha256: e2664d21b017c3aa1518b913264602bea604edc54d356103c10afba99abd04fc
    size: 205288
  - place: libs/hk2-utils-3.0.6.jar
    maven: org.glassfish.hk2:hk2-utils:3.0.6
    sha256: fc84d85a0744b576d9ec7db5845eeb998ed532a9450dd19c8c922c3ee6926206
    size: 132025
  - place: libs/jackson-annotations-2.21.jar
    maven: com.fasterxml.jackson.core:jackson-annotations:2.21
    sha256: 53ca085f4a150f703f49e1aabd935bd03b43e1ea3d55d135438292af22cef56b
    size: 82104
  - place: libs/jackson-core-2.21.7.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.21.7
    sha256: 8c5623b98f32d5f7e1287ff61ed50e08ab7b11381e991fff89327faabba42261
    size: 594782
  - place: libs/jackson-databind-2.21.7.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.21.7
    sha256: 1290c2795e93e8a6861a6c4d9ff0d844d32f5ea178362cb2721edf5561e828b1
    size: 1709095
  - place: libs/jackson-dataformat-csv-2.21.7.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-csv:2.21.7
    sha256: 588050148497158cabdc05c0ae3a7e123194a486b8c62745778fc6239f9b085e
    size: 107835
  - place: libs/jackson-dataformat-yaml-2.21.7.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.21.7
    sha256: df2b3e6a194181dc067b7211d750926b4ae9e4f3c892a0005b8219a9b59be681
    size: 63001
  - place: libs/jackson-datatype-jdk8-2.21.7.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jdk8:2.21.7
    sha256: b8f62f98363ed9aa259b3a479a64fcbe7e081158a8bec6733972e900d12f4e47
    size: 36039
  - place: libs/jackson-jakarta-rs-base-2.21.7.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-base:2.21.7
    sha256: 202b61a95e735d01ae03e411b8f6ae1245bbf19c87d4746c0204579f5c2e456b
    size: 33215
  - place: libs/jackson-jakarta-rs-json-provider-2.21.7.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-json-provider:2.21.7
    sha256: 32473ee172e0c181ba63688ee4a94349de77de05bd4279d0846a9515a56bb0fe
    size: 17392
  - place: libs/jackson-module-blackbird-2.21.7.jar
    maven: com.fasterxml.jackson.module:jackson-module-blackbird:2.21.7
    sha256: b41fb816cbaa5f2393136cf1c525e0d9a9f9bcea14207a09e8e703df53351596
    size: 64473
  - place: libs/jackson-module-jakarta-xmlbind-annotations-2.21.7.jar
    maven: com.fasterxml.jackson.module:jackson-module-jakarta-xmlbind-annotations:2.21.7
    sha256: 76054ca6e252e7142fec9c0e9a146bd8c43cde13dddf2d1cdaecd9db981c2ddc
    size: 32339
  - place: libs/jakarta.activation-2.0.1.jar
    maven: com.sun.activation:jakarta.activation:2.0.1
    sha256: b9e24b7dd6e07495562ea96531be3130c96dba4d78e1dfd88adbbdebf4332871
    size: 62154
  - place: libs/jakarta.activation-api-2.1.0.jar
    maven: jakarta.activation:jakarta.activation-api:2.1.0
    sha256: 56e8d994095fe49c28138c60291482f66f18d12ac2b720e938697dce6a3135c7
    size: 63473
  - place: libs/jakarta.annotation-api-2.1.1.jar
    maven: jakarta.annotation:jakarta.annotation-api:2.1.1
    sha256: 5f65fdaf424eee2b55e1d882ba9bb376be93fb09b37b808be6e22e8851c909fe
    size: 26141
  - place: libs/jakarta.inject-api-2.0.1.jar
    maven: jakarta.inject:jakarta.inject-api:2.0.1
    sha256: f7dc98062fccf14126abb751b64fab12c312566e8cbdc8483598bffcea93af7c
    size: 10681
  - place: libs/jakarta.servlet-api-6.0.0.jar
    maven: jakarta.servlet:jakarta.servlet-api:6.0.0
    sha256: c034eb1afb158987dbb53a5fea0cadf611c8dae8daadd59c44d9d5ab70129cef
    size: 347613
  - place: libs/jakarta.validation-api-3.0.2.jar
    maven: jakarta.validation:jakarta.validation-api:3.0.2
    sha256: 291c25e6910cc6a7ebd96d4c6baebf6d7c37676c5482c2d96146e901b62c1fc9
    size: 93298
  - place: libs/jakarta.ws.rs-api-3.1.0.jar
    maven: jakarta.ws.rs:jakarta.ws.rs-api:3.1.0
    sha256: 6b3b3628b8b4aedda0d24c3354335e985497d8ef3c510b8f3028e920d5b8663d
    size: 154815
  - place: libs/jakarta.xml.bind-api-3.0.1.jar
    maven: jakarta.xml.bind:jakarta.xml.bind-api:3.0.1
    sha256: b8fb4bee3ff5b5c1ef77144d8411316018d7bbd41fcf1ede0646f7978546b867
    size: 128941
  - place: libs/javassist-3.30.2-GA.jar
    maven: org.javassist:javassist:3.30.2-GA
    sha256: eba37290994b5e4868f3af98ff113f6244a6b099385d9ad46881307d3cb01aaf
    size: 794714
  - place: libs/javax.activation-api-1.2.0.jar
    maven: javax.activation:javax.activation-api:1.2.0
    sha256: 43fdef0b5b6ceb31b0424b208b930c74ab58fac2ceeb7b3f6fd3aeb8b5ca4393
    size: 56674
  - place: libs/jaxb-api-2.3.1.jar
    maven: javax.xml.bind:jaxb-api:2.3.1
    sha256: 88b955a0df57880a26a74708bc34f74dcaf8ebf4e78843a28b50eae945732b06
    size: 128076
  - place: libs/jersey-client-3.1.10.jar
    maven: org.glassfish.jersey.core:jersey-client:3.1.10
    sha256: 96cf86c23b515da20a30a39633a920f12a420d1e5f02c55ef5577ca2694d11c6
    size: 306530
  - place: libs/jersey-common-3.1.10.jar
    maven: org.glassfish.jersey.core:jersey-common:3.1.10
    sha256: b8df5de87d48d6abf555f340755a056c8cb29a660af958e959db8a4cb3552b54
    size: 1247201
  - place: libs/jersey-container-servlet-3.1.10.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet:3.1.10
    sha256: 4aadc66d2d36afb273b3898581d6aa51e0f992308d56fd51b8e3201efa461f67
    size: 31995
  - place: libs/jersey-container-servlet-core-3.1.10.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet-core:3.1.10
    sha256: fd15e7e37215d772ccdae8d4076c41a11ad3fec9ca88a1f8a8f6dacf4663bb69
    size: 75398
  - place: libs/jersey-hk2-3.1.10.jar
    maven: org.glassfish.jersey.inject:jersey-hk2:3.1.10
    sha256: 00ed71c496a856ac1f73272482a7abe27b5a96b823c29cc08f4b708c8d3e647e
    size: 77963
  - place: libs/jersey-server-3.1.10.jar
    maven: org.glassfish.jersey.core:jersey-server:3.1.10
    sha256: 1b33a9be417b72f7ceef3afe9780781b66122b0f1db78f2f82502988072cfab0
    size: 982603
  - place: libs/jetty-alpn-client-12.0.39.jar
    maven: org.eclipse.jetty:jetty-alpn-client:12.0.39
    sha256: 131fd1b0d62872f44f92332c061397cebf0480898b7b302740d08c1a853e3d08
    size: 7215
  - place: libs/jetty-client-12.0.39.jar
    maven: org.eclipse.jetty:jetty-client:12.0.39
    sha256: bc2bf4cc3942a34f0ac0ba30ca343bc54d4698d6a5f4b0eba8b84425208923ca
    size: 357640
  - place: libs/jetty-ee10-servlet-12.0.39.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlet:12.0.39
    sha256: 310d0f0f803575fac4d1550ac0dc7c4f7e60f86f1867c747391dc936031e7797
    size: 442350
  - place: libs/jetty-ee10-servlets-12.0.39.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlets:12.0.39
    sha256: 9231f22549934b0d10588154f86459b2eec8ccb50c3ec493c1dde4d2d12d9543
    size: 51044
  - place: libs/jetty-http-12.0.39.jar
    maven: org.eclipse.jetty:jetty-http:12.0.39
    sha256: 1bbccba6e05bb1e738018d224e00455a81260a89faa97b6b56f1998149b2ce01
    size: 441478
  - place: libs/jetty-io-12.0.39.jar
    maven: org.eclipse.jetty:jetty-io:12.0.39
    sha256: b021ebb8eb8d9074b98184ff83f8e57dc224b86c4414e72cf77f9d314149a77d
    size: 341014
  - place: libs/jetty-security-12.0.39.jar
    maven: org.eclipse.jetty:jetty-security:12.0.39
    sha256: 88d9c86676f49d64fa19a7c43be368b1b8726b910f70185ce8df723ea2224b35
    size: 151991
  - place: libs/jetty-server-12.0.39.jar
    maven: org.eclipse.jetty:jetty-server:12.0.39
    sha256: 3a2f2c445016ce2371d1a0577a9e69c225f9b82d431bac6bb4e530bf30b010bf
    size: 638502
  - place: libs/jetty-session-12.0.39.jar
    maven: org.eclipse.jetty:jetty-session:12.0.39
    sha256: 62de5256e331f68c7191533dbd928197b99221293054cb339be7c790636f3007
    size: 117395
  - place: libs/jetty-util-12.0.39.jar
    maven: org.eclipse.jetty:jetty-util:12.0.39
    sha256: 5034589c368cce15eb80171f41c399391b60d3649bde2bafe48f4b6a1c7e84df
    size: 698201
  - place: libs/jopt-simple-5.0.4.jar
    maven: net.sf.jopt-simple:jopt-simple:5.0.4
    sha256: df26cc58f235f477db07f753ba5a3ab243ebe5789d9f89ecf68dd62ea9a66c28
    size: 78146
  - place: libs/jose4j-0.9.6.jar
    maven: org.bitbucket.b_c:jose4j:0.9.6
    sha256: 7314af50cde9c99e8eaf43eee617a23edcc6bb43036221064355094999d837ef
    size: 299502
  - place: libs/jspecify-1.0.0.jar
    maven: org.jspecify:jspecify:1.0.0
    sha256: 1fad6e6be7557781e4d33729d49ae1cdc8fdda6fe477bb0cc68ce351eafdfbab
    size: 3819
  - place: libs/kafka-clients-4.4.0.jar
    maven: org.apache.kafka:kafka-clients:4.4.0
    sha256: 1ab07317eb6633241392449d329dbdc5d9251e6ffc4926860f42dd966e88bdf9
    size: 10925782
  - place: libs/kafka-coordinator-common-4.4.0.jar
    maven: org.apache.kafka:kafka-coordinator-common:4.4.0
    sha256: e380267a17981edbadaa2e2e785f18dc1b5671abf2d1084eb7da06a765c71d0c
    size: 125271
  - place: libs/kafka-group-coordinator-4.4.0.jar
    maven: org.apache.kafka:kafka-group-coordinator:4.4.0
    sha256: 3fc830ace54f6a13f9f536bc0564bf39a68797365a4c4b194bd7db4fb893b2bc
    size: 1052839
  - place: libs/kafka-group-coordinator-api-4.4.0.jar
    maven: org.apache.kafka:kafka-group-coordinator-api:4.4.0
    sha256: bf11d7586c7363ba72a16ac5ef80c65365de9166469f7f6fc4ac5d2e0a98213a
    size: 31213
  - place: libs/kafka-metadata-4.4.0.jar
    maven: org.apache.kafka:kafka-metadata:4.4.0
    sha256: 6c52de74ecd670332e1e1324f5d40311275ac49b22699b6722e5fb07dd266fcb
    size: 870061
  - place: libs/kafka-raft-4.4.0.jar
    maven: org.apache.kafka:kafka-raft:4.4.0
    sha256: 687f278ce5d82b7f53644643e21e1a7452530f202826108990f0fe4f3d334d4f
    size: 338700
  - place: libs/kafka-server-4.4.0.jar
    maven: org.apache.kafka:kafka-server:4.4.0
    sha256: 5f5456c2976203525080220212639f7033274b94458ceabf44197f4800bd615c
    size: 525976
  - place: libs/kafka-server-common-4.4.0.jar
    maven: org.apache.kafka:kafka-server-common:4.4.0
    sha256: e50931831a27a2f3eb6cf74e8d63cc325b4e98656f30e94f8829297951ca5080
    size: 411710
  - place: libs/kafka-share-coordinator-4.4.0.jar
    maven: org.apache.kafka:kafka-share-coordinator:4.4.0
    sha256: 6969a7961ca98d37a039bbe0af0fe761d6b0dd07ca9666802f47821167afbb6e
    size: 116547
  - place: libs/kafka-storage-4.4.0.jar
    maven: org.apache.kafka:kafka-storage:4.4.0
    sha256: 9eaa4dafacc251080ece0efa8511283da5de6931e843457f6af87f02f9b50039
    size: 646984
  - place: libs/kafka-storage-api-4.4.0.jar
    maven: org.apache.kafka:kafka-storage-api:4.4.0
    sha256: edd47a86cdce283fc15d033090417a5dec29642eb807713f2e807e3c46b5ca46
    size: 29795
  - place: libs/kafka-tools-4.4.0.jar
    maven: org.apache.kafka:kafka-tools:4.4.0
    sha256: 4eb9a7fbfd63badfd8d1a677aa2d54b47b2b2d442ff7d68fd223972afea1954c
    size: 751995
  - place: libs/kafka-tools-api-4.4.0.jar
    maven: org.apache.kafka:kafka-tools-api:4.4.0
    sha256: 348b63a7d22739703ad34613a1154702568d462c3a8adb1dd655482251f4e529
    size: 9605
  - place: libs/kafka-transaction-coordinator-4.4.0.jar
    maven: org.apache.kafka:kafka-transaction-coordinator:4.4.0
    sha256: 1d5324d59776d6b7f324cfdc87647b1e88f9823332201c0324e7ae9f210d915d
    size: 82042
  - place: libs/kafka_2.13-4.4.0.jar
    maven: org.apache.kafka:kafka_2.13:4.4.0
    sha256: 76d3314f873571677ff98620ab9a431e508e3687f921a3df4f70d692a970475e
    size: 1333804
  - place: libs/log4j-api-2.25.5.jar
    maven: org.apache.logging.log4j:log4j-api:2.25.5
    sha256: 64777f73ea0b3104c04eb82befbdccc30a425a19e83ad06cb2f93aa303511863
    size: 351427
  - place: libs/log4j-core-2.25.5.jar
    maven: org.apache.logging.log4j:log4j-core:2.25.5
    sha256: 050c4f85deb48b055e9c041ac39043fbb79ce477841a11a1eb2969c86c6a0072
    size: 2020932
  - place: libs/log4j-slf4j-impl-2.25.5.jar
    maven: org.apache.logging.log4j:log4j-slf4j-impl:2.25.5
    sha256: 3d25b926bc6025c47ec010459749c12aa66b9d5537ba1922d67d89a098a66607
    size: 25391
  - place: libs/lz4-java-1.11.2.jar
    maven: at.yawk.lz4:lz4-java:1.11.2
    sha256: 8a7458657938e9b692224db83aac458c13abd7a59ab75c3d3b08bd2233a646a2
    size: 897831
  - place: libs/maven-artifact-3.9.16.jar
    maven: org.apache.maven:maven-artifact:3.9.16
    sha256: 54cc1c1ef932e3d4a903352111b42b4d3c3ed8e7a1d0de73b625309d9c3ad3e8
    size: 58857
  - place: libs/metrics-core-2.2.0.jar
    maven: com.yammer.metrics:metrics-core:2.2.0
    sha256: 6b7a14a6f34c10f8683f7b5e2f39df0f07b58c7dff0e468ebbc713905c46979c
    size: 82123
  - place: libs/osgi-resource-locator-1.0.3.jar
    maven: org.glassfish.hk2:osgi-resource-locator:1.0.3
    sha256: aab5d7849f7cfcda2cc7c541ba1bd365151d42276f151c825387245dfde3dd74
    size: 19479
  - place: libs/pcollections-4.0.2.jar
    maven: org.pcollections:pcollections:4.0.2
    sha256: 2bbeef5797a241300c4f7513cd546239629ed7deda4fc0c31df90bb95f5f13ef
    size: 73718
  - place: libs/plexus-utils-3.6.1.jar
    maven: org.codehaus.plexus:plexus-utils:3.6.1
    sha256: 05a63effd67e2d6b9d610cc82e2bd7473289d34802e57a529b28110f28af5679
    size: 272101
  - place: libs/re2j-1.8.jar
    maven: com.google.re2j:re2j:1.8
    sha256: 7b52c72156dd7f98b3237a5b35c1d34fba381b21048c89208913ad80a45dfbd7
    size: 114335
  - place: libs/scala-library-2.13.18.jar
    maven: org.scala-lang:scala-library:2.13.18
    sha256: 4e85d96ff7bc7dc627985523c3541b9917aaa08e956391380c42db21a2c4e5a0
    size: 5940741
  - place: libs/scala-logging_2.13-3.9.6.jar
    maven: com.typesafe.scala-logging:scala-logging_2.13:3.9.6
    sha256: 0ad0c3f4d89d538b3b6c300158555e266aa69cf1b5f6522aba8b5bad238eb994
    size: 61614
  - place: libs/scala-reflect-2.13.18.jar
    maven: org.scala-lang:scala-reflect:2.13.18
    sha256: 6935ff1982b2ac93d695f15aa66921be2f602921277afe002f018fd8c7d6e29b
    size: 3814367
  - place: libs/slf4j-api-1.7.36.jar
    maven: org.slf4j:slf4j-api:1.7.36
    sha256: d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
    size: 41125
  - place: libs/snakeyaml-2.5.jar
    maven: org.yaml:snakeyaml:2.5
    sha256: e6682acf1ace77508ef13649cbf4f8d09d2cf5457bdb61d25ffb6ac0233d78dd
    size: 340015
  - place: libs/snappy-java-1.1.10.7.jar
    maven: org.xerial.snappy:snappy-java:1.1.10.7
    sha256: 4c766cb3f855415ee734b2392949a0b6f12a60879334a74518deaf6270d32e36
    size: 2338496
  - place: libs/swagger-annotations-2.2.52.jar
    maven: io.swagger.core.v3:swagger-annotations:2.2.52
    sha256: f086c5ca01eb0a2f8b6709d892203629a0fcff6d21701fc2f900f288d12e9c43
    size: 50161
  - place: libs/zstd-jni-1.5.7-17.jar
    maven: com.github.luben:zstd-jni:1.5.7-17
    sha256: c9043e2da8a16c13b6cd7661a5cb56685a573c3546ef4bd0ead67b0b67c2e107
    size: 6323239
