# Written by provision/kafka/generate from org.apache.kafka:kafka_2.13:4.1.2, org.apache.kafka:kafka-tools:4.1.2, org.apache.logging.log4j:log4j-slf4j-impl:2.25.5
name: kafka
version: 4.1.2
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
  - place: libs/connect-api-4.1.2.jar
    maven: org.apache.kafka:connect-api:4.1.2
    sha256: e56428aae20e942f5a3398f7dff33df0bef735a81ecb32054c01ff9a889b4032
    size: 112169
  - place: libs/connect-json-4.1.2.jar
    maven: org.apache.kafka:connect-json:4.1.2
    sha256: a4b455f8b99cc62ddf1cf4c4bd39aba0e86c43dcdccb665734548a9edb1d9d2a
    size: 35404
  - place: libs/connect-runtime-4.1.2.jar
    maven: org.apache.kafka:connect-runtime:4.1.2
    sha256: 22a318082ee64742e605419df15970ef3265208ab84ffaf1ba2ebc5b554d2384
    size: 837221
  - place: libs/connect-transforms-4.1.2.jar
    maven: org.apache.kafka:connect-transforms:4.1.2
    sha256: 40f9ab27d1af602fe94c4e4ad58d2b313897e8a0241d85dd86656a05d96975d4
    size: 121263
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
  - place: libs/jackson-annotations-2.19.4.jar
    maven: com.fasterxml.jackson.core:jackson-annotations:2.19.4
    sha256: ab26383fa3c10c0df1ffd1bb035d81161c059b1af71927d73c24473c058baa16
    size: 79311
  - place: libs/jackson-core-2.19.4.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.19.4
    sha256: 466ae4dc4f7054f51525f4211df411d9a64d65cc169995d32bf49e20e6f586e5
    size: 591409
  - place: libs/jackson-databind-2.19.4.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.19.4
    sha256: b781c431be870deb0bf84421e99e774c256a701f4ba678df80248f55cd16ff74
    size: 1679441
  - place: libs/jackson-dataformat-csv-2.19.4.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-csv:2.19.4
    sha256: fc06cf56909e43e0cdc84ad5e23069fcc4d503a8833bda348f47e50e8f1ac92c
    size: 106994
  - place: libs/jackson-dataformat-yaml-2.19.4.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.19.4
    sha256: 998e652806c49ca59e2b6432c4edc37580c4702cb6189d10e6053d0b7982c2e7
    size: 60229
  - place: libs/jackson-datatype-jdk8-2.19.4.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jdk8:2.19.4
    sha256: c0e0dc3039f9a37a099b2602838f833ea8c15c56445a0eb5463d0c7e0c355da2
    size: 36413
  - place: libs/jackson-jakarta-rs-base-2.19.4.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-base:2.19.4
    sha256: 58232a7cd37804592a9c5946240ec2dd97cb2bca2b32bd544382ae2a15fada2b
    size: 33217
  - place: libs/jackson-jakarta-rs-json-provider-2.19.4.jar
    maven: com.fasterxml.jackson.jakarta.rs:jackson-jakarta-rs-json-provider:2.19.4
    sha256: b85dec42531d898787f66cf49eeeb71dfdfd5f72be21e7f8e4ce4e78793031d5
    size: 17601
  - place: libs/jackson-module-blackbird-2.19.4.jar
    maven: com.fasterxml.jackson.module:jackson-module-blackbird:2.19.4
    sha256: 73d2fe318dc5f82438569a01ee898c7ffcd783d9689bc220a72bb81d511c8650
    size: 64944
  - place: libs/jackson-module-jakarta-xmlbind-annotations-2.19.4.jar
    maven: com.fasterxml.jackson.module:jackson-module-jakarta-xmlbind-annotations:2.19.4
    sha256: 960a909ca947873ee4037a0f07b722af7c52b816e946500f54f4083310e8ed44
    size: 32576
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
  - place: libs/jspecify-1.0.0.jar
    maven: org.jspecify:jspecify:1.0.0
    sha256: 1fad6e6be7557781e4d33729d49ae1cdc8fdda6fe477bb0cc68ce351eafdfbab
    size: 3819
  - place: libs/kafka-clients-4.1.2.jar
    maven: org.apache.kafka:kafka-clients:4.1.2
    sha256: afe861c05067f4018a3148d73c1ed1e5fc90808757c15b043527d7e535a5d431
    size: 9769826
  - place: libs/kafka-coordinator-common-4.1.2.jar
    maven: org.apache.kafka:kafka-coordinator-common:4.1.2
    sha256: 0e6697b6827fa635b4686ec9754b1c5583f4997e9bc0f33a8518f1dee518a454
    size: 100654
  - place: libs/kafka-group-coordinator-4.1.2.jar
    maven: org.apache.kafka:kafka-group-coordinator:4.1.2
    sha256: 1925a002ef7c527b72a0877ed0d9f3a5f88a08d130d1ed2bdfcc40457ded354b
    size: 915256
  - place: libs/kafka-group-coordinator-api-4.1.2.jar
    maven: org.apache.kafka:kafka-group-coordinator-api:4.1.2
    sha256: 781f932fb3e3824420e7554ef745b57e1827dd801cfc71bf8fd31eef56e60638
    size: 11914
  - place: libs/kafka-metadata-4.1.2.jar
    maven: org.apache.kafka:kafka-metadata:4.1.2
    sha256: ccc29f5423cf5fbe63b47871dbce00a16e05a38bd0d531b3bf21e5c71ba54fac
    size: 840858
  - place: libs/kafka-raft-4.1.2.jar
    maven: org.apache.kafka:kafka-raft:4.1.2
    sha256: 01f6717d07472b577a1cfe1cdf4d098b14a1dae4e35574164712801bd2a55cce
    size: 309751
  - place: libs/kafka-server-4.1.2.jar
    maven: org.apache.kafka:kafka-server:4.1.2
    sha256: 2b849f1c9d3d9a08a5ea4c2f0479c552592cd770d72263d8d1610701a9b3e8d4
    size: 219116
  - place: libs/kafka-server-common-4.1.2.jar
    maven: org.apache.kafka:kafka-server-common:4.1.2
    sha256: 0f1d8fb9478ca0e3eea23b81064749738b9bff705704067e2fe8d62047e5fc07
    size: 371073
  - place: libs/kafka-share-coordinator-4.1.2.jar
    maven: org.apache.kafka:kafka-share-coordinator:4.1.2
    sha256: fffacfaa46e7f25696f673035f86669422ae81889dfd28d8fec29500ee888310
    size: 111777
  - place: libs/kafka-storage-4.1.2.jar
    maven: org.apache.kafka:kafka-storage:4.1.2
    sha256: 902a08f775a9957e1546ecec8e22fbda73b84be9dfbdf04cce7a023dd60bf8b9
    size: 591039
  - place: libs/kafka-storage-api-4.1.2.jar
    maven: org.apache.kafka:kafka-storage-api:4.1.2
    sha256: 79910cc7d0e3d3a9d9ce6f30f6f000cd355321f604a0f6c73c948389d1b41457
    size: 26987
  - place: libs/kafka-tools-4.1.2.jar
    maven: org.apache.kafka:kafka-tools:4.1.2
    sha256: cb7aedcd2e418b86079c4b35257c8e37800eea84723c78c8b90f535bd589888e
    size: 615926
  - place: libs/kafka-tools-api-4.1.2.jar
    maven: org.apache.kafka:kafka-tools-api:4.1.2
    sha256: 6d4d6a33b0dcd2180e7489c58c0089f8fb502e7a095cdd46f57755df462f00ae
    size: 9072
  - place: libs/kafka-transaction-coordinator-4.1.2.jar
    maven: org.apache.kafka:kafka-transaction-coordinator:4.1.2
    sha256: 20939d46e1e65a34d6a59b447f0a5e63721678abbfdc948a5f9422930d71612c
    size: 50504
  - place: libs/kafka_2.13-4.1.2.jar
    maven: org.apache.kafka:kafka_2.13:4.1.2
    sha256: 965af2d9c19be0c169110eb18468a0bee24e24d14071a57c7f8a57bc4d3f990e
    size: 2064221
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
  - place: libs/pcollections-4.0.2.jar
    maven: org.pcollections:pcollections:4.0.2
    sha256: 2bbeef5797a241300c4f7513cd546239629ed7deda4fc0c31df90bb95f5f13ef
    size: 73718
  - place: libs/plexus-utils-3.5.1.jar
    maven: org.codehaus.plexus:plexus-utils:3.5.1
    sha256: 86e0255d4c879c61b4833ed7f13124e8bb679df47debb127326e7db7dd49a07b
    size: 269335
  - place: libs/re2j-1.8.jar
    maven: com.google.re2j:re2j:1.8
    sha256: 7b52c72156dd7f98b3237a5b35c1d34fba381b21048c89208913ad80a45dfbd7
    size: 114335
  - place: libs/scala-library-2.13.16.jar
    maven: org.scala-lang:scala-library:2.13.16
    sha256: 1ebb2b6f9e4eb4022497c19b1e1e825019c08514f962aaac197145f88ed730f1
    size: 5926340
  - place: libs/scala-logging_2.13-3.9.5.jar
    maven: com.typesafe.scala-logging:scala-logging_2.13:3.9.5
    sha256: 87a3017d3f43e6ace7566fe4c3d615134c6914ff871c8d64bb32ca1d996d0545
    size: 61858
  - place: libs/scala-reflect-2.13.16.jar
    maven: org.scala-lang:scala-reflect:2.13.16
    sha256: fb49ccd9cac7464486ab993cda20a3c1569d8ef26f052e897577ad2a4970fb1d
    size: 3801119
  - place: libs/slf4j-api-1.7.36.jar
    maven: org.slf4j:slf4j-api:1.7.36
    sha256: d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
    size: 41125
  - place: libs/snakeyaml-2.4.jar
    maven: org.yaml:snakeyaml:2.4
    sha256: ef779af5d29a9dde8cc70ce0341f5c6f7735e23edff9685ceaa9d35359b7bb7f
    size: 339825
  - place: libs/snappy-java-1.1.10.7.jar
    maven: org.xerial.snappy:snappy-java:1.1.10.7
    sha256: 4c766cb3f855415ee734b2392949a0b6f12a60879334a74518deaf6270d32e36
    size: 2338496
  - place: libs/swagger-annotations-2.2.25.jar
    maven: io.swagger.core.v3:swagger-annotations:2.2.25
    sha256: 602e84c35cbf0af44ad42d71a323dd57f632179fb212b7e90ca2ac8ce472dcbc
    size: 48194
  - place: libs/zstd-jni-1.5.6-10.jar
    maven: com.github.luben:zstd-jni:1.5.6-10
    sha256: b6c3237e24b8252a5a9c3a0e1ae30ef8f323412e74bd358548b7a9e527d676df
    size: 7305999
