# Written by lockgen from org.apache.kafka:kafka_2.13:3.9.2, org.apache.kafka:kafka-tools:3.9.2, org.slf4j:slf4j-reload4j:1.7.36: go generate ./provision/...
name: kafka
version: 3.9.2
items:
  - place: libs/activation-1.1.1.jar
    maven: javax.activation:activation:1.1.1
    sha256: ae475120e9fcd99b4b00b38329bd61cdc5eb754eee03fe66c01f50e137724f99
    size: 69409
  - place: libs/aopalliance-repackaged-2.6.1.jar
    maven: org.glassfish.hk2.external:aopalliance-repackaged:2.6.1
    sha256: bad77f9278d753406360af9e4747bd9b3161554ea9cd3d62411a0ae1f2c141fd
    size: 27006
  - place: libs/argparse4j-0.7.0.jar
    maven: net.sourceforge.argparse4j:argparse4j:0.7.0
    sha256: 65ceb669d88f63306c680f8088bbf765bbca72d288a61a03703000076c3d3f56
    size: 90347
  - place: libs/audience-annotations-0.12.0.jar
    maven: org.apache.yetus:audience-annotations:0.12.0
    sha256: ffb101fc066360ff3c77457c927fd7967fb096a6ee9e046ab7071447d8208efc
    size: 20891
  - place: libs/caffeine-2.9.3.jar
    maven: com.github.ben-manes.caffeine:caffeine:2.9.3
    sha256: 1e0a7bbef1dd791653143f3f05d0e489934bf5481e58a87c9e619cd46b68729b
    size: 912143
  - place: libs/commons-beanutils-1.11.0.jar
    maven: commons-beanutils:commons-beanutils:1.11.0
    sha256: 9e44ba68ec9a3f21286fa2a8bbb003b735c0f69101bb43144b79f4f8aaa74709
    size: 246806
  - place: libs/commons-cli-1.4.jar
    maven: commons-cli:commons-cli:1.4
    sha256: fd3c7c9545a9cdb2051d1f9155c4f76b1e4ac5a57304404a6eedb578ffba7328
    size: 53820
  - place: libs/commons-collections-3.2.2.jar
    maven: commons-collections:commons-collections:3.2.2
    sha256: eeeae917917144a68a741d4c0dff66aa5c5c5fd85593ff217bced3fc8ca783b8
    size: 588337
  - place: libs/commons-digester-2.1.jar
    maven: commons-digester:commons-digester:2.1
    sha256: e0b2b980a84fc6533c5ce291f1917b32c507f62bcad64198fff44368c2196a3d
    size: 196768
  - place: libs/commons-io-2.14.0.jar
    maven: commons-io:commons-io:2.14.0
    sha256: e35d1df7232568ed4b81d9a9ed94a0159b3ff6cf1915cc21eef5cb55d7b157a2
    size: 494227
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
  - place: libs/connect-api-3.9.2.jar
    maven: org.apache.kafka:connect-api:3.9.2
    sha256: 2db3b4a10341d78e26dbe91ceb7f733d72aecba514c7f13631d88ae88657dea3
    size: 109978
  - place: libs/connect-json-3.9.2.jar
    maven: org.apache.kafka:connect-json:3.9.2
    sha256: 09e86cb8404d00492e1df85ff91cd8b59a6ea57135724390dfc887a287fe92cd
    size: 34508
  - place: libs/connect-runtime-3.9.2.jar
    maven: org.apache.kafka:connect-runtime:3.9.2
    sha256: 127584feda4b5748be2c797ddb8f85691f31dec0a95fe0056e7fbf78604268b0
    size: 785144
  - place: libs/connect-transforms-3.9.2.jar
    maven: org.apache.kafka:connect-transforms:3.9.2
    sha256: b54960713b286c0238a93de90b837faac726a2950ed86941bd45f33594942004
    size: 118602
  - place: libs/error_prone_annotations-2.10.0.jar
    maven: com.google.errorprone:error_prone_annotations:2.10.0
    sha256: a249d4d25dfb86d41e6c82fc335df580189f0c9feeabdc53233fc1e5060724a1
    size: 15992
  - place: libs/hk2-api-2.6.1.jar
    maven: org.glassfish.hk2:hk2-api:2.6.1
    sha256: c2cb80a01e58440ae57d5ee59af4d4d94e5180e04aff112b0cb611c07d61e773
    size: 200223
  - place: libs/hk2-locator-2.6.1.jar
    maven: org.glassfish.hk2:hk2-locator:2.6.1
    sha256: febc668deb9f2000c76bd4918d8086c0a4c74d07bd0c60486b72c6bd38b62874
    size: 203358
  - place: libs/hk2-utils-2.6.1.jar
    maven: org.glassfish.hk2:hk2-utils:2.6.1
    sha256: 30727f79086452fdefdab08451d982c2082aa239d9f75cdeb1ba271e3c887036
    size: 131590
  - place: libs/jackson-annotations-2.16.2.jar
    maven: com.fasterxml.jackson.core:jackson-annotations:2.16.2
    sha256: d1cdd269ebaa753d1842933194e17d61958f058952d63e03dbfb3d1d78a6926e
    size: 78481
  - place: libs/jackson-core-2.16.2.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.16.2
    sha256: 4f43e2f1430b2d2413e8e5a3d79138e57e891d6a961b18c28ac90859639d8664
    size: 582784
  - place: libs/jackson-databind-2.16.2.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.16.2
    sha256: 53b6025d98c357068296e4b134242443a248c2c582800879f1c4ea93b54bafa6
    size: 1638583
  - place: libs/jackson-dataformat-csv-2.16.2.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-csv:2.16.2
    sha256: 01a04610def154c50369e8bcd7c5ae1401579f591aa55e88f05093447e24d490
    size: 102033
  - place: libs/jackson-datatype-jdk8-2.16.2.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jdk8:2.16.2
    sha256: 3e9b1b59f638b487b5ae0e2f4190fc98f72b0bf661324e7dfc71a69f6b9d4e29
    size: 36119
  - place: libs/jackson-jaxrs-base-2.16.2.jar
    maven: com.fasterxml.jackson.jaxrs:jackson-jaxrs-base:2.16.2
    sha256: d73d4e44d942506696f19f533ef05676e47a064f00e3f4e3e49756e20c971cfc
    size: 31923
  - place: libs/jackson-jaxrs-json-provider-2.16.2.jar
    maven: com.fasterxml.jackson.jaxrs:jackson-jaxrs-json-provider:2.16.2
    sha256: 59171970916a30e59d92b1bfd50bc4fa66187ac0a176bb576e9390f5deed4e74
    size: 16644
  - place: libs/jackson-module-afterburner-2.16.2.jar
    maven: com.fasterxml.jackson.module:jackson-module-afterburner:2.16.2
    sha256: fef507a195fe2597f0217caf591c90a7e56ca4db3b83ffcfba59ca49b4d14bfe
    size: 217885
  - place: libs/jackson-module-jaxb-annotations-2.16.2.jar
    maven: com.fasterxml.jackson.module:jackson-module-jaxb-annotations:2.16.2
    sha256: daf0a61cf22008681e524a435530eb339daecd93ad11f2416f2c38997105e865
    size: 37122
  - place: libs/jackson-module-scala_2.13-2.16.2.jar
    maven: com.fasterxml.jackson.module:jackson-module-scala_2.13:2.16.2
    sha256: 1154f6dc8643739c0c3ef4c2a7901ca752b5cca7ebe1908d405ced701a8f3764
    size: 521404
  - place: libs/jakarta.activation-api-1.2.2.jar
    maven: jakarta.activation:jakarta.activation-api:1.2.2
    sha256: a187a939103aef5849a7af84bd7e27be2d120c410af291437375ffe061f4f09d
    size: 46613
  - place: libs/jakarta.annotation-api-1.3.5.jar
    maven: jakarta.annotation:jakarta.annotation-api:1.3.5
    sha256: 85fb03fc054cdf4efca8efd9b6712bbb418e1ab98241c4539c8585bbc23e1b8a
    size: 25058
  - place: libs/jakarta.inject-2.6.1.jar
    maven: org.glassfish.hk2.external:jakarta.inject:2.6.1
    sha256: 5e88c123b3e41bca788b2683118867d9b6dec714247ea91c588aed46a36ee24f
    size: 18140
  - place: libs/jakarta.validation-api-2.0.2.jar
    maven: jakarta.validation:jakarta.validation-api:2.0.2
    sha256: b42d42428f3d922c892a909fa043287d577c0c5b165ad9b7d568cebf87fc9ea4
    size: 91930
  - place: libs/jakarta.ws.rs-api-2.1.6.jar
    maven: jakarta.ws.rs:jakarta.ws.rs-api:2.1.6
    sha256: 4cea299c846c8a6e6470cbfc2f7c391bc29b9caa2f9264ac1064ba91691f4adf
    size: 140376
  - place: libs/jakarta.xml.bind-api-2.3.3.jar
    maven: jakarta.xml.bind:jakarta.xml.bind-api:2.3.3
    sha256: c04539f472e9a6dd0c7685ea82d677282269ab8e7baca2e14500e381e0c6cec5
    size: 115638
  - place: libs/javassist-3.30.2-GA.jar
    maven: org.javassist:javassist:3.30.2-GA
    sha256: eba37290994b5e4868f3af98ff113f6244a6b099385d9ad46881307d3cb01aaf
    size: 794714
  - place: libs/javax.activation-api-1.2.0.jar
    maven: javax.activation:javax.activation-api:1.2.0
    sha256: 43fdef0b5b6ceb31b0424b208b930c74ab58fac2ceeb7b3f6fd3aeb8b5ca4393
    size: 56674
  - place: libs/javax.servlet-api-3.1.0.jar
    maven: javax.servlet:javax.servlet-api:3.1.0
    sha256: af456b2dd41c4e82cf54f3e743bc678973d9fe35bd4d3071fa05c7e5333b8482
    size: 95806
  - place: libs/javax.ws.rs-api-2.1.1.jar
    maven: javax.ws.rs:javax.ws.rs-api:2.1.1
    sha256: 2c309eb2c9455ffee9da8518c70a3b6d46be2a269b2e2a101c806a537efe79a4
    size: 126898
  - place: libs/jaxb-api-2.3.1.jar
    maven: javax.xml.bind:jaxb-api:2.3.1
    sha256: 88b955a0df57880a26a74708bc34f74dcaf8ebf4e78843a28b50eae945732b06
    size: 128076
  - place: libs/jersey-client-2.47.jar
    maven: org.glassfish.jersey.core:jersey-client:2.47
    sha256: 52764b5eb0eec1dcacf1a710e966f84f2e425ba09da07bc4628bc1071b6f81db
    size: 312692
  - place: libs/jersey-common-2.47.jar
    maven: org.glassfish.jersey.core:jersey-common:2.47
    sha256: eea8da0d057bd15b7a1d198f4ac2a2b966368e63bd1c0d566527c02619be54de
    size: 1270476
  - place: libs/jersey-container-servlet-2.47.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet:2.47
    sha256: 859304d6f5435bdfe7cf87e0397d1165f7de68dc09ecd73cf74b4a38d1f34adc
    size: 34010
  - place: libs/jersey-container-servlet-core-2.47.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet-core:2.47
    sha256: de204a82b203ae9f6dfd1fad9d3266699dcfaac296f523194ff083fabc52fc93
    size: 75904
  - place: libs/jersey-hk2-2.47.jar
    maven: org.glassfish.jersey.inject:jersey-hk2:2.47
    sha256: 097ef61a93348b74555ab611af2b897debd9c9927e5d4aac5a3b69402bfe998b
    size: 80354
  - place: libs/jersey-server-2.47.jar
    maven: org.glassfish.jersey.core:jersey-server:2.47
    sha256: 02199142e407616163ec4730842b36f8f2cd7112296719269ce173d6838894aa
    size: 964574
  - place: libs/jetty-client-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-client:9.4.57.v20241219
    sha256: acacb4b9b4cc1bf5f6fc0e3369a87d74ad12c69f3a04b8781773bab8ede7af73
    size: 327934
  - place: libs/jetty-continuation-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-continuation:9.4.57.v20241219
    sha256: ba6c5faadfcd4ef8066b96e07a5c865af2b950a78d1354853ec6df0253140165
    size: 25372
  - place: libs/jetty-http-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-http:9.4.57.v20241219
    sha256: 02c6514977f0051dfdecf8d0799acf7a88fd8008a5fd9320a92f2e5db45d297b
    size: 249911
  - place: libs/jetty-io-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-io:9.4.57.v20241219
    sha256: f6246a2cf0abcee7f0971217c0ce4cd30d8ce15a91530363457113907ab38690
    size: 183011
  - place: libs/jetty-security-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-security:9.4.57.v20241219
    sha256: af923d4f395a73bf8ddcb754f42d7617c6b7055e37e5a6b625ed894f73107ae9
    size: 118496
  - place: libs/jetty-server-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-server:9.4.57.v20241219
    sha256: ba957ae07da647023cfa52c923732aea1c67f5273a594cee1863365dfebb9a02
    size: 739348
  - place: libs/jetty-servlet-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-servlet:9.4.57.v20241219
    sha256: c5e9517974dec9e4606b2d810f4995ea81091b1e24bd9640cb45d8b2aefd722c
    size: 146064
  - place: libs/jetty-servlets-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-servlets:9.4.57.v20241219
    sha256: ecb6fe278f72874f6192eaf20caab1a6a4ae8d681b093b2cd653610a0e1d9663
    size: 106200
  - place: libs/jetty-util-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-util:9.4.57.v20241219
    sha256: 6ccbf678716778e316cc097d8aada4fe2a2e16c0bbfd8a1763204d6724b423f4
    size: 588962
  - place: libs/jetty-util-ajax-9.4.57.v20241219.jar
    maven: org.eclipse.jetty:jetty-util-ajax:9.4.57.v20241219
    sha256: 67af50dd7714803b1bcdfabac181dd8b279d0ba6ba7fd27ea80c5b2099016542
    size: 66643
  - place: libs/jopt-simple-5.0.4.jar
    maven: net.sf.jopt-simple:jopt-simple:5.0.4
    sha256: df26cc58f235f477db07f753ba5a3ab243ebe5789d9f89ecf68dd62ea9a66c28
    size: 78146
  - place: libs/jose4j-0.9.6.jar
    maven: org.bitbucket.b_c:jose4j:0.9.6
    sha256: 7314af50cde9c99e8eaf43eee617a23edcc6bb43036221064355094999d837ef
    size: 299502
  - place: libs/jsr305-3.0.2.jar
    maven: com.google.code.findbugs:jsr305:3.0.2
    sha256: 766ad2a0783f2687962c8ad74ceecc38a28b9f72a2d085ee438b7813e928d0c7
    size: 19936
  - place: libs/kafka-clients-3.9.2.jar
    maven: org.apache.kafka:kafka-clients:3.9.2
    sha256: 014b4ef36884478a932641818b080c36a8f8e2e92dc771e800c9d2694f4f83d8
    size: 9220052
  - place: libs/kafka-group-coordinator-3.9.2.jar
    maven: org.apache.kafka:kafka-group-coordinator:3.9.2
    sha256: d4d57f0955895cc38381f346f5ff7eba487afafa5ba264804af18393305b32fd
    size: 548538
  - place: libs/kafka-group-coordinator-api-3.9.2.jar
    maven: org.apache.kafka:kafka-group-coordinator-api:3.9.2
    sha256: bd903ba506c8309401a331ef1b826612d1cb95862879551031428da5cf50eab6
    size: 12604
  - place: libs/kafka-metadata-3.9.2.jar
    maven: org.apache.kafka:kafka-metadata:3.9.2
    sha256: ffe970aee12f00df4b0162f31c719df7c412f9207c166a74cef6611be25a255e
    size: 867907
  - place: libs/kafka-raft-3.9.2.jar
    maven: org.apache.kafka:kafka-raft:3.9.2
    sha256: f897533828e55ac466a5b183a25dccbe5a7b97c02162dac38e25338feddfe422
    size: 288382
  - place: libs/kafka-server-3.9.2.jar
    maven: org.apache.kafka:kafka-server:3.9.2
    sha256: 4f8667dbd664c4b0906e05499cfdc5f558f14c098b77fa6c09656cceb62a63ef
    size: 108024
  - place: libs/kafka-server-common-3.9.2.jar
    maven: org.apache.kafka:kafka-server-common:3.9.2
    sha256: 0374b3f13c3c4b7fd446d35df1ccb0c60931ea27d4972b4de1bb1d548a87f5b2
    size: 294396
  - place: libs/kafka-storage-3.9.2.jar
    maven: org.apache.kafka:kafka-storage:3.9.2
    sha256: 8a3d7b67dfcd34b1334d4994ed4106ba9c9b37ebcbb177ac47ff44050e8ab84b
    size: 359015
  - place: libs/kafka-storage-api-3.9.2.jar
    maven: org.apache.kafka:kafka-storage-api:3.9.2
    sha256: 565ab8540b50c7f00ea62c77a6639237ed3a80550245be70dc733f157cd280d6
    size: 26870
  - place: libs/kafka-tools-3.9.2.jar
    maven: org.apache.kafka:kafka-tools:3.9.2
    sha256: 3e6844711c3f5c9148f76ac96dfbf1de0aeeba11249e142e084b6de68e0ed05e
    size: 456157
  - place: libs/kafka-tools-api-3.9.2.jar
    maven: org.apache.kafka:kafka-tools-api:3.9.2
    sha256: 501ac034b93853c3dcba4b49e32c7c795de109a96b8ab6d59a9ab19e6ef11491
    size: 9052
  - place: libs/kafka-transaction-coordinator-3.9.2.jar
    maven: org.apache.kafka:kafka-transaction-coordinator:3.9.2
    sha256: d6ca25648111dfd11f76d3d0f7f51a9458784b645f4e56ce34fbc58d9c9d0296
    size: 30916
  - place: libs/kafka_2.13-3.9.2.jar
    maven: org.apache.kafka:kafka_2.13:3.9.2
    sha256: dddf49b18c931301fece0048a76d6b0956c36c8b1d1fc721bfed318aa6ee3e4f
    size: 4727916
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
  - place: libs/metrics-core-4.1.12.1.jar
    maven: io.dropwizard.metrics:metrics-core:4.1.12.1
    sha256: cec34936faa625039f4e46123eccaa10a9eb9d9a40c6075830cd81330e259cf9
    size: 105355
  - place: libs/netty-buffer-4.1.105.Final.jar
    maven: io.netty:netty-buffer:4.1.105.Final
    sha256: cc1b0108a60b1eb69bd01a10922851a166c58972cc0683f2116a9e8e7ecdaf0b
    size: 307729
  - place: libs/netty-codec-4.1.105.Final.jar
    maven: io.netty:netty-codec:4.1.105.Final
    sha256: c4f62480b408fb835b454c74cf6394a4c7088ffdaec78742fcece816c46bb58e
    size: 345325
  - place: libs/netty-common-4.1.105.Final.jar
    maven: io.netty:netty-common:4.1.105.Final
    sha256: 399a8045fb43861afb7fc1ef3371f95a0b176692fb268f4867cff4957e63fd25
    size: 660636
  - place: libs/netty-handler-4.1.105.Final.jar
    maven: io.netty:netty-handler:4.1.105.Final
    sha256: 5a6945cf1de374628b37ab1c35a4c47c2f5616db3a94b150720641477112be8e
    size: 561623
  - place: libs/netty-resolver-4.1.105.Final.jar
    maven: io.netty:netty-resolver:4.1.105.Final
    sha256: 7202edd076a1edab50fdb0f3e54f56a02129b326296d9f35f4194f8cfb9b96ef
    size: 37814
  - place: libs/netty-transport-4.1.105.Final.jar
    maven: io.netty:netty-transport:4.1.105.Final
    sha256: be9b8a2f86685a876e469c904cb9fce53a1e826e178d44d2b1d92f6a99054737
    size: 496884
  - place: libs/netty-transport-classes-epoll-4.1.105.Final.jar
    maven: io.netty:netty-transport-classes-epoll:4.1.105.Final
    sha256: a43bf94f784eb759c14f0b0c7e1c5985a64879e8c7ab21ba7c0c80f7a9382b30
    size: 147234
  - place: libs/netty-transport-native-epoll-4.1.105.Final.jar
    maven: io.netty:netty-transport-native-epoll:4.1.105.Final
    sha256: 61f09ce16f0fd25e57a0a732f8fb79344f6b95051d88ac50a28874ad92e6d149
    size: 6075
  - place: libs/netty-transport-native-unix-common-4.1.105.Final.jar
    maven: io.netty:netty-transport-native-unix-common:4.1.105.Final
    sha256: 7db91b72aae19e1cdca13c7fa76d57db20cbaf5b1e770563909a4437c63eb5cb
    size: 44065
  - place: libs/osgi-resource-locator-1.0.3.jar
    maven: org.glassfish.hk2:osgi-resource-locator:1.0.3
    sha256: aab5d7849f7cfcda2cc7c541ba1bd365151d42276f151c825387245dfde3dd74
    size: 19479
  - place: libs/paranamer-2.8.jar
    maven: com.thoughtworks.paranamer:paranamer:2.8
    sha256: 688cb118a6021d819138e855208c956031688be4b47a24bb615becc63acedf07
    size: 34654
  - place: libs/pcollections-4.0.1.jar
    maven: org.pcollections:pcollections:4.0.1
    sha256: 1f82766d7c3221930854033bebff5073ea46b43f27326074bbe15d148c18bfb3
    size: 73684
  - place: libs/plexus-utils-3.5.1.jar
    maven: org.codehaus.plexus:plexus-utils:3.5.1
    sha256: 86e0255d4c879c61b4833ed7f13124e8bb679df47debb127326e7db7dd49a07b
    size: 269335
  - place: libs/reflections-0.10.2.jar
    maven: org.reflections:reflections:0.10.2
    sha256: 938a2d08fe54050d7610b944d8ddc3a09355710d9e6be0aac838dbc04e9a2825
    size: 130398
  - place: libs/reload4j-1.2.19.jar
    maven: ch.qos.reload4j:reload4j:1.2.19
    sha256: fa07aa7adedf2a65eb09007443bb60b51c725b1b5b88e481e00c529ff2d3b5b5
    size: 334103
  - place: libs/scala-collection-compat_2.13-2.10.0.jar
    maven: org.scala-lang.modules:scala-collection-compat_2.13:2.10.0
    sha256: bb10091bd55131a5327bdeddede74e5d8a695acab24a97567111784f2f427299
    size: 5596
  - place: libs/scala-java8-compat_2.13-1.0.2.jar
    maven: org.scala-lang.modules:scala-java8-compat_2.13:1.0.2
    sha256: 90d5b13656be93fb779b8d7c723efa2498a34af06273bb5204afb65f85a20c1b
    size: 640088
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
  - place: libs/slf4j-reload4j-1.7.36.jar
    maven: org.slf4j:slf4j-reload4j:1.7.36
    sha256: ae6fdd5c9547896114d5ec7fa7503733b7d2890573d3886fb548b3119c4d3f67
    size: 9824
  - place: libs/snappy-java-1.1.10.5.jar
    maven: org.xerial.snappy:snappy-java:1.1.10.5
    sha256: 0f3f1857ed33116583f480b4df5c0218836c47bfbc9c6221c0d73f356decf37b
    size: 2299797
  - place: libs/swagger-annotations-2.2.8.jar
    maven: io.swagger.core.v3:swagger-annotations:2.2.8
    sha256: 0afcdfe4a7775fcce51d105b8f7c8ca514676c16bea571423503d838777f11dd
    size: 42083
  - place: libs/zookeeper-3.8.4.jar
    maven: org.apache.zookeeper:zookeeper:3.8.4
    sha256: 2d77b152039e7f85dc5438a9304febff86a2f3e55c88976a8be309af39028e97
    size: 1323991
  - place: libs/zookeeper-jute-3.8.4.jar
    maven: org.apache.zookeeper:zookeeper-jute:3.8.4
    sha256: 93e854b55d731e745bafec187e2e7bf3389fd2a88e2fc8d1a3c1b9110284b284
    size: 254932
  - place: libs/zstd-jni-1.5.6-4.jar
    maven: com.github.luben:zstd-jni:1.5.6-4
    sha256: 793ca8734aa15687e7e64564eab8b6ae9ee2720eae27aa663074682144b1c386
    size: 6687870
