# Written by provision/kafka/generate from org.apache.kafka:kafka_2.13:4.0.2, org.apache.kafka:kafka-tools:4.0.2, org.apache.logging.log4j:log4j-slf4j-impl:2.25.5
name: kafka
version: 4.0.2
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
  - place: libs/caffeine-3.1.1.jar
    maven: com.github.ben-manes.caffeine:caffeine:3.1.1
    sha256: abc0622a6f3ffc60e34a06bccd334b70cfa96b7be7824e73423944464df8ccf6
    size: 745492
  - place: libs/classgraph-4.8.173.jar
    maven: io.github.classgraph:classgraph:4.8.173
    sha256: 699841fd9028af0124e9b66067e0e543211611971a8a066ae212690888a5aaee
    size: 570679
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
  - place: libs/commons-lang3-3.12.0.jar
    maven: org.apache.commons:commons-lang3:3.12.0
    sha256: d919d904486c037f8d193412da0c92e22a9fa24230b9d67a57855c5c31c7e94e
    size: 587402
  - place: libs/commons-logging-1.3.5.jar
    maven: commons-logging:commons-logging:1.3.5
    sha256: 6d7a744e4027649fbb50895df9497d109f98c766a637062fe8d2eabbb3140ba4
    size: 73737
  - place: libs/commons-validator-1.10.1.jar
    maven: commons-validator:commons-validator:1.10.1
    sha256: ed74711a78d793ca37f6075e4a1e93d107233dfd20d0bb17e32bad88d38e56aa
    size: 203132
  - place: libs/connect-api-4.0.2.jar
    maven: org.apache.kafka:connect-api:4.0.2
    sha256: 5d46ba8301360ce6cf80ec1b38369a85db13b1b0e60e15009e0d8462faa175b3
    size: 112130
  - place: libs/connect-json-4.0.2.jar
    maven: org.apache.kafka:connect-json:4.0.2
    sha256: 42b3f5ff50b1570460529aab8dbb5bc8510f2a3cc2def430948a48fc0b7bc99a
    size: 35551
  - place: libs/connect-runtime-4.0.2.jar
    maven: org.apache.kafka:connect-runtime:4.0.2
    sha256: 1f2e21cd6664eafbbfb353bf39e30e581eb8103697d0b5b877b128aedbc02e3d
    size: 788288
  - place: libs/connect-transforms-4.0.2.jar
    maven: org.apache.kafka:connect-transforms:4.0.2
    sha256: 5e3a6324351fb68bbe0eea5bbe5798001cd5f0f35ebf90fcd4c3cb2dc17d6f11
    size: 121362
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
  - place: libs/jackson-annotations-2.18.6.jar
    maven: com.fasterxml.jackson.core:jackson-annotations:2.18.6
    sha256: face5c37bee1f0768f5f198d077fc29d163becca95de9e0f13962c84d1047662
    size: 78412
  - place: libs/jackson-core-2.18.6.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.18.6
    sha256: e7e1bfa50f0a79db37e6aa37db111cf03aebf4a484b359d21127ab43ab2398c6
    size: 589904
  - place: libs/jackson-databind-2.18.6.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.18.6
    sha256: 45d124736ea29dc374171fc1a8a9958e0f44407c1e0aae0297d8eee267fb592e
    size: 1659211
  - place: libs/jackson-dataformat-csv-2.18.6.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-csv:2.18.6
    sha256: 173607c95099dce61d7d1383935306c5ea7637d948b72bc1513b123f4b9656b4
    size: 106905
  - place: libs/jackson-dataformat-yaml-2.18.6.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.18.6
    sha256: 5ccff29fb15d49ffa0d920a78d085eefb8b56c9ebe70d14a26e69c90f4acf43c
    size: 55580
  - place: libs/jackson-datatype-jdk8-2.18.6.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jdk8:2.18.6
    sha256: b3287d74a95741b95295922f64e35e9204825fdd950606613a706d045bdc7443
    size: 36355
  - place: libs/jackson-jakarta-rs-base-2.18.6.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-base:2.18.6
    sha256: 1324bde8611dd0cc95f848345ada7fddfb1ea5e501ebd3eb1b88d2c221208b6f
    size: 32611
  - place: libs/jackson-jakarta-rs-json-provider-2.18.6.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-json-provider:2.18.6
    sha256: b1cd70049cc258ab96e1dc147c7aac8c4ea46338b7adc3e1df71fc0cc2894d12
    size: 17568
  - place: libs/jackson-module-blackbird-2.18.6.jar
    maven: com.fasterxml.jackson.module:jackson-module-blackbird:2.18.6
    sha256: c7a54a687df02c1a23d2243ec24f72ef0f7c9aaaee3bd66ebefe4d2bc8ecb9e9
    size: 64820
  - place: libs/jackson-module-jakarta-xmlbind-annotations-2.18.6.jar
    maven: com.fasterxml.jackson.module:jackson-module-jakarta-xmlbind-annotations:2.18.6
    sha256: 633f0a8243c2641cc95ebcf210b9f23e492a7880cb422bd6706b05a8709cbc97
    size: 32411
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
  - place: libs/jetty-alpn-client-12.0.25.jar
    maven: org.eclipse.jetty:jetty-alpn-client:12.0.25
    sha256: 138b070c956e50b5e12f9d3e22e0e64dc05fc314a5f241b53fa47ddf682a16b9
    size: 7171
  - place: libs/jetty-client-12.0.25.jar
    maven: org.eclipse.jetty:jetty-client:12.0.25
    sha256: 4c6143e74428125d881924d21dd161f74756180efb916df469e6940d80ded9ba
    size: 355148
  - place: libs/jetty-ee10-servlet-12.0.25.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlet:12.0.25
    sha256: 19856d179f5a3dd342d16bec32649e58c426e1246b5567cc9191a6df64956375
    size: 437864
  - place: libs/jetty-ee10-servlets-12.0.25.jar
    maven: org.eclipse.jetty.ee10:jetty-ee10-servlets:12.0.25
    sha256: f74d98864fade359d5b9e56d89e6637e47b6dae0954f6bf8c0aaad8b79c4da83
    size: 50406
  - place: libs/jetty-http-12.0.25.jar
    maven: org.eclipse.jetty:jetty-http:12.0.25
    sha256: d9b17041149859105cce0c64f613c105a9dba829fd3994677e6698134a5e08bb
    size: 436624
  - place: libs/jetty-io-12.0.25.jar
    maven: org.eclipse.jetty:jetty-io:12.0.25
    sha256: 8525f9e20edc3d08dfc45d6739081f29df9f7e6442e2467b77f78eba8e428143
    size: 334367
  - place: libs/jetty-security-12.0.25.jar
    maven: org.eclipse.jetty:jetty-security:12.0.25
    sha256: 5405dc58b5e7db6758c9aee015d9c534f79d45777beb35cd0aa021f4a88b7b9a
    size: 145053
  - place: libs/jetty-server-12.0.25.jar
    maven: org.eclipse.jetty:jetty-server:12.0.25
    sha256: e923a0ec38fb38afe8d571567cbe0170fd19bcef3416fe58abf5e0fc3f41e2d0
    size: 636166
  - place: libs/jetty-session-12.0.25.jar
    maven: org.eclipse.jetty:jetty-session:12.0.25
    sha256: 6771937fcc69143bd0408d89994fc59927e354a686914b12d176f17921ee0fc0
    size: 117316
  - place: libs/jetty-util-12.0.25.jar
    maven: org.eclipse.jetty:jetty-util:12.0.25
    sha256: 2673f3c0b4adcf1c5afa2eb3c54fd4319b7e74caf83d303b030667f5b03376ae
    size: 696190
  - place: libs/jopt-simple-5.0.4.jar
    maven: net.sf.jopt-simple:jopt-simple:5.0.4
    sha256: df26cc58f235f477db07f753ba5a3ab243ebe5789d9f89ecf68dd62ea9a66c28
    size: 78146
  - place: libs/jose4j-0.9.6.jar
    maven: org.bitbucket.b_c:jose4j:0.9.6
    sha256: 7314af50cde9c99e8eaf43eee617a23edcc6bb43036221064355094999d837ef
    size: 299502
  - place: libs/kafka-clients-4.0.2.jar
    maven: org.apache.kafka:kafka-clients:4.0.2
    sha256: 902bf4749ad601b7f272a0f3385a781f44750121a54abe52b7495be4de8f977f
    size: 9194026
  - place: libs/kafka-coordinator-common-4.0.2.jar
    maven: org.apache.kafka:kafka-coordinator-common:4.0.2
    sha256: dd6687f23eadb4ca64a76fb7fb96e5077707522329e192f41fe94c6ff506f1a0
    size: 99487
  - place: libs/kafka-group-coordinator-4.0.2.jar
    maven: org.apache.kafka:kafka-group-coordinator:4.0.2
    sha256: 3a8b06a3c39dc16d71159d23229db93ffad7dd88528f1492682704d13fa438fd
    size: 614189
  - place: libs/kafka-group-coordinator-api-4.0.2.jar
    maven: org.apache.kafka:kafka-group-coordinator-api:4.0.2
    sha256: fe8fdf11002af7a4e6c26353442bc63ff1731239627c698dc492e9d6320b03fd
    size: 11990
  - place: libs/kafka-metadata-4.0.2.jar
    maven: org.apache.kafka:kafka-metadata:4.0.2
    sha256: 888533a2c26a846d187dd8d8893215dfacba56f56c98c745b7c908fe94969512
    size: 822367
  - place: libs/kafka-raft-4.0.2.jar
    maven: org.apache.kafka:kafka-raft:4.0.2
    sha256: 7039e4000f7e1614198f24c3b8d0a95b4d3f477c36199c233974fae1472adee3
    size: 295714
  - place: libs/kafka-server-4.0.2.jar
    maven: org.apache.kafka:kafka-server:4.0.2
    sha256: 63e7bb5ab6a5077cb908903afa2f058971e0c7fb73a9d75f8e7f0c76e6bc930f
    size: 153250
  - place: libs/kafka-server-common-4.0.2.jar
    maven: org.apache.kafka:kafka-server-common:4.0.2
    sha256: 0d2515b04bbd473d819a082719d1109490ac59eb3d5a58899ffb31cc9cdc12b2
    size: 356948
  - place: libs/kafka-share-coordinator-4.0.2.jar
    maven: org.apache.kafka:kafka-share-coordinator:4.0.2
    sha256: c1442d3d38b82f9dd3be3c47b3793c317cb59753c2610f0933f43bc4a4b266f3
    size: 92072
  - place: libs/kafka-storage-4.0.2.jar
    maven: org.apache.kafka:kafka-storage:4.0.2
    sha256: 4face93bd4ba18465077bea5164c88a94d710a48e24b216ac473c347fea95da3
    size: 426737
  - place: libs/kafka-storage-api-4.0.2.jar
    maven: org.apache.kafka:kafka-storage-api:4.0.2
    sha256: efec3efc659dbe0da81ca42a2d07c58c953c7ad9b775dc75192d4a45f24ce5f5
    size: 27198
  - place: libs/kafka-tools-4.0.2.jar
    maven: org.apache.kafka:kafka-tools:4.0.2
    sha256: b29fa502a76ebe37860a642720c883e8fbefec02880030642ad5363ca72743c4
    size: 545407
  - place: libs/kafka-tools-api-4.0.2.jar
    maven: org.apache.kafka:kafka-tools-api:4.0.2
    sha256: 3a9186f64199f960d414462c286176552b924e84f798f5ea3183e2124332a4fb
    size: 9157
  - place: libs/kafka-transaction-coordinator-4.0.2.jar
    maven: org.apache.kafka:kafka-transaction-coordinator:4.0.2
    sha256: 505a9a595b29bd9defa20ffa562367331f6aefc69fe2d895b4176bed59188b5c
    size: 42054
  - place: libs/kafka_2.13-4.0.2.jar
    maven: org.apache.kafka:kafka_2.13:4.0.2
    sha256: 566bcb0fdf38c646125262f851cca8322091de9b89c1ae39974a46daf2b97c8f
    size: 2855982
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
  - place: libs/lz4-java-1.10.1.jar
    maven: at.yawk.lz4:lz4-java:1.10.1
    sha256: a58a84c4271e50df4c96ed916ccb7e48a869f8ed9cdcda1ad5d3d4c33b0214a3
    size: 910232
  - place: libs/maven-artifact-3.9.6.jar
    maven: org.apache.maven:maven-artifact:3.9.6
    sha256: ad7a0fb408f8e47585ccc0d0011e0b501d93bfc9888d369bbd4a043d19475073
    size: 58708
  - place: libs/metrics-core-2.2.0.jar
    maven: com.yammer.metrics:metrics-core:2.2.0
    sha256: 6b7a14a6f34c10f8683f7b5e2f39df0f07b58c7dff0e468ebbc713905c46979c
    size: 82123
  - place: libs/osgi-resource-locator-1.0.3.jar
    maven: org.glassfish.hk2:osgi-resource-locator:1.0.3
    sha256: aab5d7849f7cfcda2cc7c541ba1bd365151d42276f151c825387245dfde3dd74
    size: 19479
  - place: libs/pcollections-4.0.1.jar
    maven: org.pcollections:pcollections:4.0.1
    sha256: 1f82766d7c3221930854033bebff5073ea46b43f27326074bbe15d148c18bfb3
    size: 73684
  - place: libs/plexus-utils-3.5.1.jar
    maven: org.codehaus.plexus:plexus-utils:3.5.1
    sha256: 86e0255d4c879c61b4833ed7f13124e8bb679df47debb127326e7db7dd49a07b
    size: 269335
  - place: libs/re2j-1.7.jar
    maven: com.google.re2j:re2j:1.7
    sha256: 4f657af51ab8bb0909bcc3eb40862d26125af8cbcf92aaaba595fed77f947bc0
    size: 113826
  - place: libs/scala-library-2.13.15.jar
    maven: org.scala-lang:scala-library:2.13.15
    sha256: 8e4dbc3becf70d59c787118f6ad06fab6790136a0699cd6412bc9da3d336944e
    size: 5924531
  - place: libs/scala-logging_2.13-3.9.5.jar
    maven: com.typesafe.scala-logging:scala-logging_2.13:3.9.5
    sha256: 87a3017d3f43e6ace7566fe4c3d615134c6914ff871c8d64bb32ca1d996d0545
    size: 61858
  - place: libs/scala-reflect-2.13.15.jar
    maven: org.scala-lang:scala-reflect:2.13.15
    sha256: 78d0cc350e1ee42d87c6e11cf5b0dc7bf0b70829c00aa38f27bfb019d439dc11
    size: 3803359
  - place: libs/slf4j-api-1.7.36.jar
    maven: org.slf4j:slf4j-api:1.7.36
    sha256: d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
    size: 41125
  - place: libs/snakeyaml-2.3.jar
    maven: org.yaml:snakeyaml:2.3
    sha256: 63a76fe66b652360bd4c2c107e6f0258daa7d4bb492008ba8c26fcd230ff9146
    size: 342152
  - place: libs/snappy-java-1.1.10.5.jar
    maven: org.xerial.snappy:snappy-java:1.1.10.5
    sha256: 0f3f1857ed33116583f480b4df5c0218836c47bfbc9c6221c0d73f356decf37b
    size: 2299797
  - place: libs/swagger-annotations-2.2.25.jar
    maven: io.swagger.core.v3:swagger-annotations:2.2.25
    sha256: 602e84c35cbf0af44ad42d71a323dd57f632179fb212b7e90ca2ac8ce472dcbc
    size: 48194
  - place: libs/zstd-jni-1.5.6-6.jar
    maven: com.github.luben:zstd-jni:1.5.6-6
    sha256: 1f85db623bf653860d10e13e7b1ca6609301f66994dc93784c92a66019516bb9
    size: 7325504
