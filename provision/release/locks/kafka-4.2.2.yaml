# Written by provision/kafka/generate from org.apache.kafka:kafka_2.13:4.2.2, org.apache.kafka:kafka-tools:4.2.2, org.apache.logging.log4j:log4j-slf4j-impl:2.25.5
name: kafka
version: 4.2.2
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
  - place: libs/connect-api-4.2.2.jar
    maven: org.apache.kafka:connect-api:4.2.2
    sha256: 84ee031ada5d27145debb722c5e5e6b2b04d6ef21f8d4316e2ee6c034094be65
    size: 112826
  - place: libs/connect-json-4.2.2.jar
    maven: org.apache.kafka:connect-json:4.2.2
    sha256: e611cead24914d44acc3afb292fa4656833f64585f7b14b30a4550cc66af2cb8
    size: 36079
  - place: libs/connect-runtime-4.2.2.jar
    maven: org.apache.kafka:connect-runtime:4.2.2
    sha256: 6109162ed1aabdb4832a7cc8d7852ee6dfeab0eff8f984c70846a330d56ee5ed
    size: 837711
  - place: libs/connect-transforms-4.2.2.jar
    maven: org.apache.kafka:connect-transforms:4.2.2
    sha256: 1d4e4c5f5faae4f8e66ac6c1ab88246c6c98a8ca12be4d382756bc628d4be90a
    size: 121615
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
  - place: libs/jackson-core-2.21.6.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.21.6
    sha256: 36111c3a4372cd5c2be6f4ec44a050382487920f3fc38ca3015c9c1678bd7c56
    size: 594296
  - place: libs/jackson-databind-2.21.6.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.21.6
    sha256: 62134a98de12d0a421cd2f5b9854c8e63f10f524b0341e66cfd31a4326f6a329
    size: 1707967
  - place: libs/jackson-dataformat-csv-2.21.6.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-csv:2.21.6
    sha256: c09d467ed9c4c08afb484717d7bb1fb05168a23ffe779705732d28a5d02eb9c3
    size: 107833
  - place: libs/jackson-dataformat-yaml-2.21.6.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.21.6
    sha256: e5a4ea8c86f9f8d068bb280b69be5c450f263343b4bf1d81be8586d4e8d5c698
    size: 61422
  - place: libs/jackson-datatype-jdk8-2.21.6.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jdk8:2.21.6
    sha256: ffcb606cc9fec4ad22c096fdc101bf1b6eb17b5f53c741ab306632ecdf4a438e
    size: 36039
  - place: libs/jackson-jakarta-rs-base-2.21.6.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-base:2.21.6
    sha256: 4e8da867d765d2911d3484ef2f10d7a6f10ac45e1eda6b50c8505d0b4f997b0e
    size: 33213
  - place: libs/jackson-jakarta-rs-json-provider-2.21.6.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-json-provider:2.21.6
    sha256: 3866588312c55a0d202942730cabd2c174e6380908723fa06181d9504ecd7f01
    size: 17390
  - place: libs/jackson-module-blackbird-2.21.6.jar
    maven: com.fasterxml.jackson.module:jackson-module-blackbird:2.21.6
    sha256: bcff5314db96ec1080e05047130ac5eb0aefaf0286ed5a153abe44dd117d79ce
    size: 64472
  - place: libs/jackson-module-jakarta-xmlbind-annotations-2.21.6.jar
    maven: com.fasterxml.jackson.module:jackson-module-jakarta-xmlbind-annotations:2.21.6
    sha256: 9fe4f941ba14dfa49b6120a0f2c307b06bfd60bce797f9cfed72a2abca8befdf
    size: 32338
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
  - place: libs/jetty-alpn-client-12.0.37.jar
    maven: org.eclipse.jetty:jetty-alpn-client:12.0.37
    sha256: 85cd09e2f09c021647b28fd5b82bd266115c76fca651c97bae9f256be94de3a3
    size: 7176
  - place: libs/jetty-client-12.0.37.jar
    maven: org.eclipse.jetty:jetty-client:12.0.37
    sha256: a2e9c60fa1f35adb240dc8d0a3cacab4aac68a5acdfbc03d69abc1adb664444f
    size: 357105
  - place: libs/jetty-ee10-servlet-12.0.37.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlet:12.0.37
    sha256: d652bf5b761ddaf3280c48aebd5cef3698c05730d74406ddc31fce14a71d641c
    size: 441433
  - place: libs/jetty-ee10-servlets-12.0.37.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlets:12.0.37
    sha256: 891c5b7c68d0600a1635d0fe710a385f3bb33f830c83b4e8c73df0d2ad6a842a
    size: 50966
  - place: libs/jetty-http-12.0.37.jar
    maven: org.eclipse.jetty:jetty-http:12.0.37
    sha256: ca2a0bb7bb1962776592df437b6d1dd1fcaba928806c96b3c0793c7f3295cb70
    size: 440875
  - place: libs/jetty-io-12.0.37.jar
    maven: org.eclipse.jetty:jetty-io:12.0.37
    sha256: ae3a3b3c366341457f69c0200dbca2bf255f72bf5d0c5c20ffbe88dcc97b9f51
    size: 340355
  - place: libs/jetty-security-12.0.37.jar
    maven: org.eclipse.jetty:jetty-security:12.0.37
    sha256: 73f0bbe12ebd1810742e0bb3dd0500a6107d091136a7f27029a227ceb24ff895
    size: 148460
  - place: libs/jetty-server-12.0.37.jar
    maven: org.eclipse.jetty:jetty-server:12.0.37
    sha256: 8b204c069ad8f09597f3fb8627815f8c5e3fa82032c284e380be79cb651a34f8
    size: 638032
  - place: libs/jetty-session-12.0.37.jar
    maven: org.eclipse.jetty:jetty-session:12.0.37
    sha256: a7e70b3f54392a30228625374e6cfd3fcbffd7d3703061bcd0ece14ada5eaf63
    size: 117354
  - place: libs/jetty-util-12.0.37.jar
    maven: org.eclipse.jetty:jetty-util:12.0.37
    sha256: 42a2a85526dc520b3bfdb13c5949db647a290257a6ae35f9fd83007ca0647a00
    size: 698012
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
  - place: libs/kafka-clients-4.2.2.jar
    maven: org.apache.kafka:kafka-clients:4.2.2
    sha256: 109b6c65c134fd65a424563c8377510f4d42e278e9fef0961d0450173e65496a
    size: 10238460
  - place: libs/kafka-coordinator-common-4.2.2.jar
    maven: org.apache.kafka:kafka-coordinator-common:4.2.2
    sha256: 6ed594d419f9eb6fb61c039217b52d12344e184406ef9e48ea52215cb0114dff
    size: 119713
  - place: libs/kafka-group-coordinator-4.2.2.jar
    maven: org.apache.kafka:kafka-group-coordinator:4.2.2
    sha256: 755209e172e973985956f518f55a9cc8c3773e74acc17b0a9f0df83c7924c3f0
    size: 974895
  - place: libs/kafka-group-coordinator-api-4.2.2.jar
    maven: org.apache.kafka:kafka-group-coordinator-api:4.2.2
    sha256: 7d9df37a377d954647bd262c6d831d927b471546358ecb11e569e3d95e6f6158
    size: 11807
  - place: libs/kafka-metadata-4.2.2.jar
    maven: org.apache.kafka:kafka-metadata:4.2.2
    sha256: 6f0d379786284d95b5f940ade40b643a2b002b745aa63da19af1f5c05ef0e27c
    size: 865743
  - place: libs/kafka-raft-4.2.2.jar
    maven: org.apache.kafka:kafka-raft:4.2.2
    sha256: 4e16228752bee90bd74c9fffc97ec7dbfbd35a9306c1794b2ed6470d37eb75e5
    size: 311685
  - place: libs/kafka-server-4.2.2.jar
    maven: org.apache.kafka:kafka-server:4.2.2
    sha256: 2b0b2ead465a11d05842e8037a34b752654f807f1414592cc045e6d5b1c59bd2
    size: 271543
  - place: libs/kafka-server-common-4.2.2.jar
    maven: org.apache.kafka:kafka-server-common:4.2.2
    sha256: 86f242a86e70c5c935b653ef03008ebf2cf58340b9eeaa237852812196c42938
    size: 384522
  - place: libs/kafka-share-coordinator-4.2.2.jar
    maven: org.apache.kafka:kafka-share-coordinator:4.2.2
    sha256: 26e7749621607cbe079db3f7a9063cc37f2623d2830531cd175c4d9d3064b4c7
    size: 114622
  - place: libs/kafka-storage-4.2.2.jar
    maven: org.apache.kafka:kafka-storage:4.2.2
    sha256: d92fd95e42fac5f6d7fda3e1272fea8f532e0bdc36f0dbe986f42ec7417660b3
    size: 608461
  - place: libs/kafka-storage-api-4.2.2.jar
    maven: org.apache.kafka:kafka-storage-api:4.2.2
    sha256: 19fa19ce665cc3387831e5a29cc95f484c7221862291f89b74b5fec84b11febe
    size: 28390
  - place: libs/kafka-tools-4.2.2.jar
    maven: org.apache.kafka:kafka-tools:4.2.2
    sha256: 894caaca48b11d351cbe1f27d58c7a3c09ff22563bf3ab4bccf1ef69933e099c
    size: 667380
  - place: libs/kafka-tools-api-4.2.2.jar
    maven: org.apache.kafka:kafka-tools-api:4.2.2
    sha256: 545cd9883b09c4dc8bb56852c8b5d66a3263d800eb0ceeb42fa285e751818164
    size: 9072
  - place: libs/kafka-transaction-coordinator-4.2.2.jar
    maven: org.apache.kafka:kafka-transaction-coordinator:4.2.2
    sha256: 8ee820639e6f934bb00d45482456bf2ff36ab9a068eb3de8e1de2eb91b3f2806
    size: 60554
  - place: libs/kafka_2.13-4.2.2.jar
    maven: org.apache.kafka:kafka_2.13:4.2.2
    sha256: 9cb5c9e3851ec3892bfbf0541e11f703ebde01d4360fbd183d1712eecedf2af0
    size: 1933689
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
  - place: libs/maven-artifact-3.9.15.jar
    maven: org.apache.maven:maven-artifact:3.9.15
    sha256: f154c31f15ac97c37b9cdf9f8d63cde5053c470d2daf54df7dfd3bb3c9e501c6
    size: 58856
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
  - place: libs/scala-library-2.13.17.jar
    maven: org.scala-lang:scala-library:2.13.17
    sha256: b7822c4225243215f185925724a6edff92cf18777a136cc738276c4446fac76c
    size: 5940636
  - place: libs/scala-logging_2.13-3.9.6.jar
    maven: com.typesafe.scala-logging:scala-logging_2.13:3.9.6
    sha256: 0ad0c3f4d89d538b3b6c300158555e266aa69cf1b5f6522aba8b5bad238eb994
    size: 61614
  - place: libs/scala-reflect-2.13.17.jar
    maven: org.scala-lang:scala-reflect:2.13.17
    sha256: 734533897bcfabe7a6e7fa09dbee165b257b0396e14e8a57c75111db8e04bb98
    size: 3816847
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
  - place: libs/swagger-annotations-2.2.39.jar
    maven: io.swagger.core.v3:swagger-annotations:2.2.39
    sha256: ea3017076809f8104ff8a130dc4c12db8c67595aa1d978104a9beca8277a7d29
    size: 49585
  - place: libs/zstd-jni-1.5.6-10.jar
    maven: com.github.luben:zstd-jni:1.5.6-10
    sha256: b6c3237e24b8252a5a9c3a0e1ae30ef8f323412e74bd358548b7a9e527d676df
    size: 7305999
