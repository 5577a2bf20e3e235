# Written by lockgen from org.apache.spark:spark-sql_2.13:4.3.0, org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0, org.postgresql:postgresql:42.7.15: go generate ./provision/...
name: spark
version: 4.3.0
items:
  - place: jars/RoaringBitmap-1.6.10.jar
    maven: org.roaringbitmap:RoaringBitmap:1.6.10
    sha256: 3cdaebcc97e82a86bc9b734c3a8d17c8316a0dfb24db76df33286c8819830902
    size: 474620
  - place: jars/aircompressor-2.0.3.jar
    maven: io.airlift:aircompressor:2.0.3
    sha256: b86bb66f610079e0bf790d62e2ff68853eb0dc4748a6d68ae28bce92b68094aa
    size: 255256
  - place: jars/antlr4-runtime-4.13.1.jar
    maven: org.antlr:antlr4-runtime:4.13.1
    sha256: 54665d2838cc66458343468efc539e454fc95b46a8a04b13c6ac43fc9be63505
    size: 326305
  - place: jars/aopalliance-repackaged-3.0.6.jar
    maven: org.glassfish.hk2.external:aopalliance-repackaged:3.0.6
    sha256: a82b6d1a348324ef88dc807c7cd7aaf633985cbff7b30036fb61a1b86981d840
    size: 27419
  - place: jars/arrow-compression-19.0.0.jar
    maven: org.apache.arrow:arrow-compression:19.0.0
    sha256: bcdf40b618db41d2ef4b763937fb99c0673ca24b84188c0788a76b74e7f50ea2
    size: 14797
  - place: jars/arrow-format-19.0.0.jar
    maven: org.apache.arrow:arrow-format:19.0.0
    sha256: e805ea51ba8b517ec6c18a96ea83bef5cda5172a2b74419d4b48fb3584ce4504
    size: 121518
  - place: jars/arrow-memory-core-19.0.0.jar
    maven: org.apache.arrow:arrow-memory-core:19.0.0
    sha256: 0d3646cc2fa9ae94e95dc8b3e0ed5a51e1df15b59dc548f359e941023471884d
    size: 118167
  - place: jars/arrow-memory-netty-19.0.0.jar
    maven: org.apache.arrow:arrow-memory-netty:19.0.0
    sha256: e882e201a9a8de25f450e697491a3fb4689fb7cba9883c3323a966087fcf8c84
    size: 10829
  - place: jars/arrow-memory-netty-buffer-patch-19.0.0.jar
    maven: org.apache.arrow:arrow-memory-netty-buffer-patch:19.0.0
    sha256: 47a8d7d1c9df06b3b84a0e49815615dad86c8c91afddf5b9817ed3e777784557
    size: 32356
  - place: jars/arrow-vector-19.0.0.jar
    maven: org.apache.arrow:arrow-vector:19.0.0
    sha256: 113e70317945e780050f13d17027d862d4c5d1cebe06c9fd8a5e922945bb2f8c
    size: 1594858
  - place: jars/audience-annotations-0.12.0.jar
    maven: org.apache.yetus:audience-annotations:0.12.0
    sha256: ffb101fc066360ff3c77457c927fd7967fb096a6ee9e046ab7071447d8208efc
    size: 20891
  - place: jars/avro-1.12.1.jar
    maven: org.apache.avro:avro:1.12.1
    sha256: 72600f057bfbe2efe35fa55433e7756d45667dc938934be38a6e2be368aca237
    size: 718936
  - place: jars/avro-ipc-1.12.1.jar
    maven: org.apache.avro:avro-ipc:1.12.1
    sha256: 9f8c1921f055238fe22da2f806b838fec2b375c3408c6c768ae1238f50e27624
    size: 192853
  - place: jars/avro-mapred-1.12.1.jar
    maven: org.apache.avro:avro-mapred:1.12.1
    sha256: 85a6526b599b29f75a6200dbfd504149eeb188a7d7a19476d61862e42e612dee
    size: 189536
  - place: jars/checker-qual-3.55.1.jar
    maven: org.checkerframework:checker-qual:3.55.1
    sha256: 857658c8bdcbff794949a8d9922f88d63ee3751c203c7cd7d21ea97f9e745288
    size: 241885
  - place: jars/chill-java-0.10.0.jar
    maven: com.twitter:chill-java:0.10.0
    sha256: 52afd3c1256d6f89293ba616c0c9ebf11191bb9e8159cd0c1cfdc99e5e0c5ffe
    size: 58683
  - place: jars/chill_2.13-0.10.0.jar
    maven: com.twitter:chill_2.13:0.10.0
    sha256: b6507cab344bf8a86bf8bd3987cef15a35c096570eb31893f760d4754de4d8b1
    size: 212772
  - place: jars/commons-codec-1.22.0.jar
    maven: commons-codec:commons-codec:1.22.0
    sha256: d164fe79f262c32d9b18a0b5b2d317d1c27653d5e98fd2b998c24bf901c72ce4
    size: 420480
  - place: jars/commons-collections4-4.5.0.jar
    maven: org.apache.commons:commons-collections4:4.5.0
    sha256: 00f93263c267be201b8ae521b44a7137271b16688435340bf629db1bac0a5845
    size: 898652
  - place: jars/commons-compiler-3.1.9.jar
    maven: org.codehaus.janino:commons-compiler:3.1.9
    sha256: d988a3ebc17188e9a1a3efadd8e958b90eb995c4fcc077292a5dfe5fe1109d25
    size: 173752
  - place: jars/commons-compress-1.28.0.jar
    maven: org.apache.commons:commons-compress:1.28.0
    sha256: e1522945218456f3649a39bc4afd70ce4bd466221519dba7d378f2141a4642ca
    size: 1117221
  - place: jars/commons-crypto-1.1.0.jar
    maven: org.apache.commons:commons-crypto:1.1.0
    sha256: 44dc28551cdba731658090d9b10d2eead9839c269d70cdcd7d56c0423df5227f
    size: 166244
  - place: jars/commons-io-2.22.0.jar
    maven: commons-io:commons-io:2.22.0
    sha256: 2b9a7b1f726fb86216dbd2c8321eabe0221dbd5b1be81c18e1cb53811b104758
    size: 609182
  - place: jars/commons-lang3-3.20.0.jar
    maven: org.apache.commons:commons-lang3:3.20.0
    sha256: 69e5c9fa35da7a51a5fd2099dfe56a2d8d32cf233e2f6d770e796146440263f4
    size: 713862
  - place: jars/commons-math3-3.6.1.jar
    maven: org.apache.commons:commons-math3:3.6.1
    sha256: 1e56d7b058d28b65abd256b8458e3885b674c1d588fa43cd7d1cbb9c7ef2b308
    size: 2213560
  - place: jars/commons-pool2-2.13.1.jar
    maven: org.apache.commons:commons-pool2:2.13.1
    sha256: f77a5060d6936a9144023584232f9de3f2248f1abfe156e9d31795f18770674f
    size: 156457
  - place: jars/commons-text-1.15.0.jar
    maven: org.apache.commons:commons-text:1.15.0
    sha256: 58d2da30f058512a1e7f914e39241deca4dff5c27a085b4ed2faa9e7208067f6
    size: 264873
  - place: jars/compress-lzf-1.2.0.jar
    maven: com.ning:compress-lzf:1.2.0
    sha256: b1db4258e6f017092e567b925a087281f49c392734fb369d7008d86acb0bc104
    size: 85617
  - place: jars/curator-client-5.9.0.jar
    maven: org.apache.curator:curator-client:5.9.0
    sha256: 9b1d65fa1940f77199ed097a8e586534efd1e9311227939a46a0e467a5f7991a
    size: 3274774
  - place: jars/curator-framework-5.9.0.jar
    maven: org.apache.curator:curator-framework:5.9.0
    sha256: f8588d71d4b2d0b15ef5f911ceaac387563070cc328b91025047131d0c05733e
    size: 343451
  - place: jars/curator-recipes-5.9.0.jar
    maven: org.apache.curator:curator-recipes:5.9.0
    sha256: 2b384c256a8a30dfdff11763ec0fd56b6346e001afcb0c5ea972d5d0db1698bc
    size: 318709
  - place: jars/datasketches-java-6.2.0.jar
    maven: org.apache.datasketches:datasketches-java:6.2.0
    sha256: 1b55103e1f7564150a0867eca4ce3bca13cd5935a32c199a5e738f8c5c24901a
    size: 1022777
  - place: jars/datasketches-memory-3.0.2.jar
    maven: org.apache.datasketches:datasketches-memory:3.0.2
    sha256: a3dbdec4de16bf2b0a4c9b1b253bd4064d587675fc76063f8972cdfa104c66cb
    size: 117692
  - place: jars/error_prone_annotations-2.18.0.jar
    maven: com.google.errorprone:error_prone_annotations:2.18.0
    sha256: 9e6814cb71816988a4fd1b07a993a8f21bb7058d522c162b1de849e19bea54ae
    size: 16017
  - place: jars/failureaccess-1.0.1.jar
    maven: com.google.guava:failureaccess:1.0.1
    sha256: a171ee4c734dd2da837e4b16be9df4661afab72a41adaf31eb84dfdaf936ca26
    size: 4617
  - place: jars/flatbuffers-java-25.2.10.jar
    maven: com.google.flatbuffers:flatbuffers-java:25.2.10
    sha256: 587bd6c31cda747587493a113bec8602d3a0b0ca579b2b1b838ef71b19e6525d
    size: 110881
  - place: jars/gson-2.13.2.jar
    maven: com.google.code.gson:gson:2.13.2
    sha256: dd0ce1b55a3ed2080cb70f9c655850cda86c206862310009dcb5e5c95265a5e0
    size: 289901
  - place: jars/guava-32.0.0-jre.jar
    maven: com.google.guava:guava:32.0.0-jre
    sha256: 39f3550b0343d8d19dd4e83bd165b58ea3389d2ddb9f2148e63903f79ecdb114
    size: 3034489
  - place: jars/hadoop-client-api-3.5.0.jar
    maven: org.apache.hadoop:hadoop-client-api:3.5.0
    sha256: cc59446ec9ebaceae56fdb8d8c21477766dc5d426325642151c796bec5c4e6b7
    size: 19811352
  - place: jars/hadoop-client-runtime-3.5.0.jar
    maven: org.apache.hadoop:hadoop-client-runtime:3.5.0
    sha256: b7db3e60c5df1cd37c2995b3e0142e57487260706834e5325bbe0a5e683eedf1
    size: 30082430
  - place: jars/hive-storage-api-2.8.1.jar
    maven: org.apache.hive:hive-storage-api:2.8.1
    sha256: 2bb77d246a9724a371301049239c6e53039efe4136b0ed34ee5a9c7b3cd861d8
    size: 258346
  - place: jars/hk2-api-3.0.6.jar
    maven: org.glassfish.hk2:hk2-api:3.0.6
    sha256: c049a21a9fd9316c7e291a2bc28835f70d25affb623dc1599a83b6b84ec83a4f
    size: 207576
  - place: jars/hk2-locator-3.0.6.jar
    maven: org.glassfish.hk2:hk2-locator:3.0.6
    sha256: e2664d21b017c3aa1518b913264602bea604edc54d356103c10afba99abd04fc
    size: 205288
  - place: jars/hk2-utils-3.0.6.jar
    maven: org.glassfish.hk2:hk2-utils:3.0.6
    sha256: fc84d85a0744b576d9ec7db5845eeb998ed532a9450dd19c8c922c3ee6926206
    size: 132025
  - place: jars/icu4j-78.3.jar
    maven: com.ibm.icu:icu4j:78.3
    sha256: e962c1758d9659ea1e1fbab99c58683f654d304e1126ace19aaabfe39e0edb25
    size: 15156073
  - place: jars/ivy-2.5.3.jar
    maven: org.apache.ivy:ivy:2.5.3
    sha256: 9502aa5aabf0b1484924a13ef4b5d24f121f7f91aab6768f11cc9d0906c0803b
    size: 1413203
  - place: jars/j2objc-annotations-2.8.jar
    maven: com.google.j2objc:j2objc-annotations:2.8
    sha256: f02a95fa1a5e95edb3ed859fd0fb7df709d121a35290eff8b74dce2ab7f4d6ed
    size: 9301
  - place: jars/jackson-annotations-2.21.jar
    maven: com.fasterxml.jackson.core:jackson-annotations:2.21
    sha256: 53ca085f4a150f703f49e1aabd935bd03b43e1ea3d55d135438292af22cef56b
    size: 82104
  - place: jars/jackson-core-2.21.2.jar
    maven: com.fasterxml.jackson.core:jackson-core:2.21.2
    sha256: 12e8655b100267b44d0f14d01b1f5082a5105e616174dc4307be1a761e92407b
    size: 595531
  - place: jars/jackson-databind-2.21.2.jar
    maven: com.fasterxml.jackson.core:jackson-databind:2.21.2
    sha256: 8c982f01f148d805f0aaac2339011244757e0df7c6ff8951f2fa3f433b8ed849
    size: 1701926
  - place: jars/jackson-dataformat-yaml-2.21.2.jar
    maven: com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.21.2
    sha256: d25551812fa0c14f37cabaa9401e63eadcea42ce36311183af5622d5bc8a1bc7
    size: 60604
  - place: jars/jackson-datatype-jsr310-2.21.2.jar
    maven: com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.21.2
    sha256: a083d57cd1c4a28fefcc6bd071740779eb7fc1c22a3c1b40451b5477c443f02f
    size: 136578
  - place: jars/jackson-module-scala_2.13-2.21.2.jar
    maven: com.fasterxml.jackson.module:jackson-module-scala_2.13:2.21.2
    sha256: 24f56b094ae46ab4005ac703a1be14be72dd8f0d81111508fc6e35163f251452
    size: 553625
  - place: jars/jakarta.annotation-api-2.1.1.jar
    maven: jakarta.annotation:jakarta.annotation-api:2.1.1
    sha256: 5f65fdaf424eee2b55e1d882ba9bb376be93fb09b37b808be6e22e8851c909fe
    size: 26141
  - place: jars/jakarta.inject-api-2.0.1.jar
    maven: jakarta.inject:jakarta.inject-api:2.0.1
    sha256: f7dc98062fccf14126abb751b64fab12c312566e8cbdc8483598bffcea93af7c
    size: 10681
  - place: jars/jakarta.servlet-api-6.0.0.jar
    maven: jakarta.servlet:jakarta.servlet-api:6.0.0
    sha256: c034eb1afb158987dbb53a5fea0cadf611c8dae8daadd59c44d9d5ab70129cef
    size: 347613
  - place: jars/jakarta.validation-api-3.0.2.jar
    maven: jakarta.validation:jakarta.validation-api:3.0.2
    sha256: 291c25e6910cc6a7ebd96d4c6baebf6d7c37676c5482c2d96146e901b62c1fc9
    size: 93298
  - place: jars/jakarta.ws.rs-api-3.1.0.jar
    maven: jakarta.ws.rs:jakarta.ws.rs-api:3.1.0
    sha256: 6b3b3628b8b4aedda0d24c3354335e985497d8ef3c510b8f3028e920d5b8663d
    size: 154815
  - place: jars/janino-3.1.9.jar
    maven: org.codehaus.janino:janino:3.1.9
    sha256: 7df88d90aa165ab48bdebea425fa009eeef04918c82e98cdbea5e747e114508d
    size: 958840
  - place: jars/javassist-3.30.2-GA.jar
    maven: org.javassist:javassist:3.30.2-GA
    sha256: eba37290994b5e4868f3af98ff113f6244a6b099385d9ad46881307d3cb01aaf
    size: 794714
  - place: jars/javax.annotation-api-1.3.2.jar
    maven: javax.annotation:javax.annotation-api:1.3.2
    sha256: e04ba5195bcd555dc95650f7cc614d151e4bcd52d29a10b8aa2197f3ab89ab9b
    size: 26586
  - place: jars/javax.servlet-api-4.0.1.jar
    maven: javax.servlet:javax.servlet-api:4.0.1
    sha256: 83a03dd877d3674576f0da7b90755c8524af099ccf0607fc61aa971535ad7c60
    size: 95505
  - place: jars/jcl-over-slf4j-2.0.17.jar
    maven: org.slf4j:jcl-over-slf4j:2.0.17
    sha256: affd06771589ebfe454bb11315a4f466ecaa135b95f3e7939534cf1d2fd7064c
    size: 18423
  - place: jars/jersey-client-3.1.11.jar
    maven: org.glassfish.jersey.core:jersey-client:3.1.11
    sha256: 9f0f532a6babb530f4c7d6fc4f452b996a97aa7c34248bf249eea8a2ce639758
    size: 307581
  - place: jars/jersey-common-3.1.11.jar
    maven: org.glassfish.jersey.core:jersey-common:3.1.11
    sha256: ec516d7c2fdcfcd7eb7739eacf3cd6914e17a1595fd45826b33c8765965981b2
    size: 1261921
  - place: jars/jersey-container-servlet-3.1.11.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet:3.1.11
    sha256: dfb7bd433c1648ae0dd037b4d21093225333564ed01d751b5eb6e2a099dec160
    size: 33056
  - place: jars/jersey-container-servlet-core-3.1.11.jar
    maven: org.glassfish.jersey.containers:jersey-container-servlet-core:3.1.11
    sha256: 4c93b928d93037d7250ab1db9b9eb5e2bd12cf9e67cd48d25dcc835249d47e40
    size: 75563
  - place: jars/jersey-hk2-3.1.11.jar
    maven: org.glassfish.jersey.inject:jersey-hk2:3.1.11
    sha256: faeee985d70b8223a9eb22baabf579d9f860141716efcaf74b0a252a63959fc3
    size: 78054
  - place: jars/jersey-server-3.1.11.jar
    maven: org.glassfish.jersey.core:jersey-server:3.1.11
    sha256: 7dde2adf6600f3e8f723e37a8c96c31838a682f8db854fdcfcf4f00695d6f903
    size: 982652
  - place: jars/jjwt-api-0.13.0.jar
    maven: io.jsonwebtoken:jjwt-api:0.13.0
    sha256: 5af8a971c7215acb6c3708794a3912c56eb7066ca3b1ee73f87988c9e0d6c067
    size: 140754
  - place: jars/jjwt-impl-0.13.0.jar
    maven: io.jsonwebtoken:jjwt-impl:0.13.0
    sha256: b351baaa302889a416e83683f110948017cee671303262522d4ba477688ca89f
    size: 482009
  - place: jars/jjwt-jackson-0.13.0.jar
    maven: io.jsonwebtoken:jjwt-jackson:0.13.0
    sha256: e5ca43b49deca1ad818b2572f0af4d902370205089bdcd15d5dbb6095d17416b
    size: 9431
  - place: jars/json4s-ast_2.13-4.0.7.jar
    maven: org.json4s:json4s-ast_2.13:4.0.7
    sha256: 3135eceb95b679ea228e3543267d12bea5f4bdb68e3e8fc55402824d85885e7e
    size: 601450
  - place: jars/json4s-core_2.13-4.0.7.jar
    maven: org.json4s:json4s-core_2.13:4.0.7
    sha256: e831e4a676964d3f38a408b464b3ba6d21b76730c01f13d2d0b9995945fa06ce
    size: 322729
  - place: jars/json4s-jackson-core_2.13-4.0.7.jar
    maven: org.json4s:json4s-jackson-core_2.13:4.0.7
    sha256: c189e11ddb2c8e15544386687d986108584934b06a025c09c334f24b11260528
    size: 25340
  - place: jars/json4s-jackson_2.13-4.0.7.jar
    maven: org.json4s:json4s-jackson_2.13:4.0.7
    sha256: 3b76d426241ba14d0b5ed1a073a2e59fc4db1fc54ec55b79eb35efed19ed8d57
    size: 13609
  - place: jars/json4s-scalap_2.13-4.0.7.jar
    maven: org.json4s:json4s-scalap_2.13:4.0.7
    sha256: 69bdf853f04379970939022247495f30f60a3ef7292d6af77ad7bec4cb83ff4b
    size: 360050
  - place: jars/jsr305-3.0.0.jar
    maven: com.google.code.findbugs:jsr305:3.0.0
    sha256: bec0b24dcb23f9670172724826584802b80ae6cbdaba03bdebdef9327b962f6a
    size: 33031
  - place: jars/jts-core-1.20.0.jar
    maven: org.locationtech.jts:jts-core:1.20.0
    sha256: 6a783d8f9dba3d3cf7265435f134402f63c05838aa6cbcc4297ad3a5b2842baf
    size: 1239978
  - place: jars/jul-to-slf4j-2.0.17.jar
    maven: org.slf4j:jul-to-slf4j:2.0.17
    sha256: a7afcd23b9cfd1475e55c94f943b808c5922035e7e2c2a5c65a487a4106bc538
    size: 6349
  - place: jars/kafka-clients-3.9.2.jar
    maven: org.apache.kafka:kafka-clients:3.9.2
    sha256: 014b4ef36884478a932641818b080c36a8f8e2e92dc771e800c9d2694f4f83d8
    size: 9220052
  - place: jars/kryo-shaded-4.0.3.jar
    maven: com.esotericsoftware:kryo-shaded:4.0.3
    sha256: cb32b28ba586a96260d7d5016ffe7a2132c300644ddb68d78545ff31849c367d
    size: 410942
  - place: jars/leveldbjni-all-1.8.jar
    maven: org.fusesource.leveldbjni:leveldbjni-all:1.8
    sha256: c297213b0e6f9392305952753f3099a4c02e70b3656266fe01867e7b6c160ffe
    size: 1045744
  - place: jars/listenablefuture-9999.0-empty-to-avoid-conflict-with-guava.jar
    maven: com.google.guava:listenablefuture:9999.0-empty-to-avoid-conflict-with-guava
    sha256: b372a037d4230aa57fbeffdef30fd6123f9c0c2db85d0aced00c91b974f33f99
    size: 2199
  - place: jars/log4j-1.2-api-2.25.4.jar
    maven: org.apache.logging.log4j:log4j-1.2-api:2.25.4
    sha256: 7b1a61507950ea67b3d6b11437ee37fad9db06f855c92c25c08aee074c757395
    size: 359214
  - place: jars/log4j-api-2.25.4.jar
    maven: org.apache.logging.log4j:log4j-api:2.25.4
    sha256: c4b642a7f047275215de117e0e3847eb2c7711d84a0aa7433e7b3c096daf341d
    size: 351127
  - place: jars/log4j-core-2.25.4.jar
    maven: org.apache.logging.log4j:log4j-core:2.25.4
    sha256: 10fee2c0485d54fa44ee75d314f6295508f7b932281873db61a91b88073200e6
    size: 2023860
  - place: jars/log4j-layout-template-json-2.25.4.jar
    maven: org.apache.logging.log4j:log4j-layout-template-json:2.25.4
    sha256: a2f8d03f39ff62de75d4524c9ee085f167e201da91652141097a60643ce22e85
    size: 231104
  - place: jars/log4j-slf4j2-impl-2.25.4.jar
    maven: org.apache.logging.log4j:log4j-slf4j2-impl:2.25.4
    sha256: dd897abc5eb3a6d965426c7937b92dd43e67c82d9819bea5d19f311516c68be3
    size: 30211
  - place: jars/lz4-java-1.11.0.jar
    maven: at.yawk.lz4:lz4-java:1.11.0
    sha256: 535c5578cab5dcd0a438e202df80091632b873c0370c25d9b1c1ad1d73577207
    size: 896932
  - place: jars/metrics-core-4.2.37.jar
    maven: io.dropwizard.metrics:metrics-core:4.2.37
    sha256: 3c70d19049d10f474ab803706b9c0677bcf5fd9e1afeb4f6c496f62e38b27678
    size: 131928
  - place: jars/metrics-graphite-4.2.37.jar
    maven: io.dropwizard.metrics:metrics-graphite:4.2.37
    sha256: 75b93cbf33760173e7ab448326bd5bfc9334b054c4ce0348eb907d907db85218
    size: 24109
  - place: jars/metrics-jmx-4.2.37.jar
    maven: io.dropwizard.metrics:metrics-jmx:4.2.37
    sha256: 26f96d12d14c18940778521454e08ddfc6022666557d8c6f06caf3a8a322603a
    size: 21753
  - place: jars/metrics-json-4.2.37.jar
    maven: io.dropwizard.metrics:metrics-json:4.2.37
    sha256: eb73cb82c3c03f207a87d924d325f043714e4805c62de0fe05edf89cf0b69e30
    size: 17178
  - place: jars/metrics-jvm-4.2.37.jar
    maven: io.dropwizard.metrics:metrics-jvm:4.2.37
    sha256: 5428a69086194193fcde3a0efc51520f5cf6a0453c928d65fbe52f8325f57537
    size: 24835
  - place: jars/minlog-1.3.0.jar
    maven: com.esotericsoftware:minlog:1.3.0
    sha256: f7b399d3a5478a4f3e0d98bd1c9f47766119c66414bc33aa0f6cde0066f24cc2
    size: 5711
  - place: jars/netty-all-4.2.13.Final.jar
    maven: io.netty:netty-all:4.2.13.Final
    sha256: 1751e53349aaaa4f1c7bd8ebce01dd6eb19ffb10c7796f3219823e3619c856ab
    size: 4924
  - place: jars/netty-buffer-4.2.13.Final.jar
    maven: io.netty:netty-buffer:4.2.13.Final
    sha256: 39e9ab9ecaff178898a5eb37568096f1efd4f768a7bd162e0cde3eefa19137d5
    size: 371633
  - place: jars/netty-codec-4.2.13.Final.jar
    maven: io.netty:netty-codec:4.2.13.Final
    sha256: ead6e40832fac34be975b66d21bbdac005f6e83f643406b146655777fa767d2a
    size: 3951
  - place: jars/netty-codec-base-4.2.13.Final.jar
    maven: io.netty:netty-codec-base:4.2.13.Final
    sha256: a0407d1e9b77e9807aabf367e06602475faab567bfcb8e07ff5bd22c24cd923e
    size: 152909
  - place: jars/netty-codec-compression-4.2.13.Final.jar
    maven: io.netty:netty-codec-compression:4.2.13.Final
    sha256: 15a1cea261831a8b92c02aa5ca1a51a180a4c6ff873a01ecaaf53f0ebe1db6e3
    size: 182856
  - place: jars/netty-codec-dns-4.2.13.Final.jar
    maven: io.netty:netty-codec-dns:4.2.13.Final
    sha256: 703f11b6d1c5f8566aa237b749046fe9f201928f305f541e21d445299e3f49e5
    size: 71116
  - place: jars/netty-codec-http-4.2.13.Final.jar
    maven: io.netty:netty-codec-http:4.2.13.Final
    sha256: 81b6c95341571c30cbdad977dfe140648fd3bf5fc13939f4d0be4d1929d544cb
    size: 674478
  - place: jars/netty-codec-http2-4.2.13.Final.jar
    maven: io.netty:netty-codec-http2:4.2.13.Final
    sha256: 2321f651bae1679ca1e646a1c1171b6a6cc21015bdfa2aee829ed9130f5b1da8
    size: 492407
  - place: jars/netty-codec-socks-4.2.13.Final.jar
    maven: io.netty:netty-codec-socks:4.2.13.Final
    sha256: b45100145a3a093bb4b9fc572409c771e8e78339dd91a2909574faf44f6d7832
    size: 132177
  - place: jars/netty-common-4.2.13.Final.jar
    maven: io.netty:netty-common:4.2.13.Final
    sha256: cccffbdd68586b5473c67d6ac37145625e7abbfae304e7a512616576b0187697
    size: 817850
  - place: jars/netty-handler-4.2.13.Final.jar
    maven: io.netty:netty-handler:4.2.13.Final
    sha256: 50efc30aeca2ef21311f2502389e500bfc168c311edb1ae04a2db4d6bb5d7f7f
    size: 583738
  - place: jars/netty-handler-proxy-4.2.13.Final.jar
    maven: io.netty:netty-handler-proxy:4.2.13.Final
    sha256: 7abd80166644f63b95dbe6fd9dd0e37402cd49067335d6af63ef1ce442430cf5
    size: 26734
  - place: jars/netty-resolver-4.2.13.Final.jar
    maven: io.netty:netty-resolver:4.2.13.Final
    sha256: 2cd68d6a746aeb2ec92923fa168d250526d7ad3dbe1877e7bcbe6e8acdb2c193
    size: 32975
  - place: jars/netty-resolver-dns-4.2.13.Final.jar
    maven: io.netty:netty-resolver-dns:4.2.13.Final
    sha256: f77815b3423b3513856ab7b43ac3f6c743a9c22ed23946f7c056ff6f0a238282
    size: 173924
  - place: jars/netty-tcnative-boringssl-static-2.0.76.Final-linux-aarch_64.jar
    maven: io.netty:netty-tcnative-boringssl-static:2.0.76.Final:linux-aarch_64
    sha256: 5491a2eb403d7e2a71c1f3ecdfad8964a958b51308cb04732891c1e5e083bcda
    size: 1289245
  - place: jars/netty-tcnative-boringssl-static-2.0.76.Final-linux-x86_64.jar
    maven: io.netty:netty-tcnative-boringssl-static:2.0.76.Final:linux-x86_64
    sha256: 63ad9ffd22b5756606f86a4692ff68ab5853d6ce442593a525d476fdebdcfa75
    size: 1386687
  - place: jars/netty-tcnative-boringssl-static-2.0.76.Final-osx-aarch_64.jar
    maven: io.netty:netty-tcnative-boringssl-static:2.0.76.Final:osx-aarch_64
    sha256: 9b26b2d02c27ae112f3f0eff42b28c846c03d4d015a98831e9ddb24761317990
    size: 1146642
  - place: jars/netty-tcnative-boringssl-static-2.0.76.Final-osx-x86_64.jar
    maven: io.netty:netty-tcnative-boringssl-static:2.0.76.Final:osx-x86_64
    sha256: e06101f8a4e5d2f593a2ded8bb8ff15d2996f6314262e79ff6c31d5f8ddbe4f7
    size: 1253776
  - place: jars/netty-tcnative-boringssl-static-2.0.76.Final-windows-x86_64.jar
    maven: io.netty:netty-tcnative-boringssl-static:2.0.76.Final:windows-x86_64
    sha256: 18aaf0bd73baab1f42d6fe11b573b1f8ae1b816f3bb5dab420c79f6450490767
    size: 1156091
  - place: jars/netty-tcnative-classes-2.0.76.Final.jar
    maven: io.netty:netty-tcnative-classes:2.0.76.Final
    sha256: 010aef51acb868c65166f9024cd4caa529af06d36b94c6abe2cfa7f3b11ca66c
    size: 37385
  - place: jars/netty-transport-4.2.13.Final.jar
    maven: io.netty:netty-transport:4.2.13.Final
    sha256: d9b2200bfe6e47c2dfa2f0952df6fbdfd42bf58bdd9007e9ac17c789274388c5
    size: 549604
  - place: jars/netty-transport-classes-epoll-4.2.13.Final.jar
    maven: io.netty:netty-transport-classes-epoll:4.2.13.Final
    sha256: 2ed9cf6ca8bee3ae80501938e5fa0b7c20947d704222a774a60ae65d38e0285e
    size: 159935
  - place: jars/netty-transport-classes-kqueue-4.2.13.Final.jar
    maven: io.netty:netty-transport-classes-kqueue:4.2.13.Final
    sha256: 56baf57a0adae95291722e4adc2f01abdee59ac1d160877a9bf9e3f76be35131
    size: 116797
  - place: jars/netty-transport-native-epoll-4.2.13.Final-linux-aarch_64.jar
    maven: io.netty:netty-transport-native-epoll:4.2.13.Final:linux-aarch_64
    sha256: 1d98e1994c1d67cf6cd77a548eb5ac6decdf4991c0affad696bdc2b52f2ad7ff
    size: 43712
  - place: jars/netty-transport-native-epoll-4.2.13.Final-linux-riscv64.jar
    maven: io.netty:netty-transport-native-epoll:4.2.13.Final:linux-riscv64
    sha256: da37f50c976195c9667eacca99b72e9963b82e4277b24ef06359bb22da13e32b
    size: 37994
  - place: jars/netty-transport-native-epoll-4.2.13.Final-linux-x86_64.jar
    maven: io.netty:netty-transport-native-epoll:4.2.13.Final:linux-x86_64
    sha256: da03900523c0521e8d1d090258577bef003eecd65d9f00d7753be44043891490
    size: 42221
  - place: jars/netty-transport-native-kqueue-4.2.13.Final-osx-aarch_64.jar
    maven: io.netty:netty-transport-native-kqueue:4.2.13.Final:osx-aarch_64
    sha256: fced7b8ea179737f3cabf69742df069d64961ec08955cfa51f78ce46431c6105
    size: 27214
  - place: jars/netty-transport-native-kqueue-4.2.13.Final-osx-x86_64.jar
    maven: io.netty:netty-transport-native-kqueue:4.2.13.Final:osx-x86_64
    sha256: 0a0732e8caed5496ad93f5b57f4bd8ace0e8131a3a76b0465365a1590323c7b1
    size: 26471
  - place: jars/netty-transport-native-unix-common-4.2.13.Final.jar
    maven: io.netty:netty-transport-native-unix-common:4.2.13.Final
    sha256: 052b8429276ac96bd1f1067ce963b4e57c627ca331071f4df2e63f759234f6b1
    size: 46872
  - place: jars/objenesis-3.5.jar
    maven: org.objenesis:objenesis:3.5
    sha256: 6f5abd42cf3ebc0f2bdae73dbc57820fc4a1cb8930492841e29e9a9f9dcc86e0
    size: 49459
  - place: jars/orc-core-2.3.0-shaded-protobuf.jar
    maven: org.apache.orc:orc-core:2.3.0:shaded-protobuf
    sha256: 6f70ed3f491122f0b74e8cf09d8986970ce44b72ba22ff96c8f5622220495a15
    size: 2632868
  - place: jars/orc-format-1.1.1-shaded-protobuf.jar
    maven: org.apache.orc:orc-format:1.1.1:shaded-protobuf
    sha256: 8d7fee1fd60fe6e4589c8b46d58d118e45613aa416a14ac0835e12150f3ee2a9
    size: 2325472
  - place: jars/orc-mapreduce-2.3.0-shaded-protobuf.jar
    maven: org.apache.orc:orc-mapreduce:2.3.0:shaded-protobuf
    sha256: 41f0fb2f17fecc79b2549ae55debb9480582d1f850640be41fcdd10bba1fe0f8
    size: 1913326
  - place: jars/orc-shims-2.3.0.jar
    maven: org.apache.orc:orc-shims:2.3.0
    sha256: f2da21a6b64f688a0ed2e73f88364db0b1d0691e9f4b3f6b89119e4cab54eae5
    size: 28084
  - place: jars/oro-2.0.8.jar
    maven: oro:oro:2.0.8
    sha256: e00ccdad5df7eb43fdee44232ef64602bf63807c2d133a7be83ba09fd49af26e
    size: 65261
  - place: jars/osgi-resource-locator-1.0.3.jar
    maven: org.glassfish.hk2:osgi-resource-locator:1.0.3
    sha256: aab5d7849f7cfcda2cc7c541ba1bd365151d42276f151c825387245dfde3dd74
    size: 19479
  - place: jars/paranamer-2.8.3.jar
    maven: com.thoughtworks.paranamer:paranamer:2.8.3
    sha256: a9df136f2e926b37a838a5b4e2227343c3a755d15724b3a8350b4aea4b158945
    size: 37899
  - place: jars/parquet-column-1.17.0.jar
    maven: org.apache.parquet:parquet-column:1.17.0
    sha256: 2fcd38628897c3b547b92d0abf7200ec84e9eb3fb9e8450b196142e4d5229044
    size: 3350509
  - place: jars/parquet-common-1.17.0.jar
    maven: org.apache.parquet:parquet-common:1.17.0
    sha256: 697ef2603a427eb997837cec5d7a1290322425e63678f37257d8f2e8619f2c4e
    size: 123538
  - place: jars/parquet-encoding-1.17.0.jar
    maven: org.apache.parquet:parquet-encoding:1.17.0
    sha256: affb09b7f468b6437afe78cdb229ed5631bbca5a578fb9cac22ead2187b9339a
    size: 834068
  - place: jars/parquet-format-structures-1.17.0.jar
    maven: org.apache.parquet:parquet-format-structures:1.17.0
    sha256: 9b251f36df0bf61c80e23f07f76e3564d1b6566dea98210cc92a80e3075c0116
    size: 834048
  - place: jars/parquet-hadoop-1.17.0.jar
    maven: org.apache.parquet:parquet-hadoop:1.17.0
    sha256: c47b0a875951fa191fadf8c5d13742e8938bdda9779b2d8fec5c5345ac9e0184
    size: 1637054
  - place: jars/parquet-jackson-1.17.0.jar
    maven: org.apache.parquet:parquet-jackson:1.17.0
    sha256: 7a4fe149acf7b2381e5c4d0677c075e11e4289ff944fb99be70c9f7d337027fe
    size: 2406179
  - place: jars/pickle-1.5.jar
    maven: net.razorvine:pickle:1.5
    sha256: ec762e69e4a699b544ac68b306d12f1f546d7581f165f3ffea819b703066424b
    size: 54836
  - place: jars/postgresql-42.7.15.jar
    maven: org.postgresql:postgresql:42.7.15
    sha256: 9776fca62dfc84f312d5c1aff9791f6f3cf56d518a8eca4a3a8dca7a95ef8881
    size: 1223422
  - place: jars/protobuf-java-4.33.5.jar
    maven: com.google.protobuf:protobuf-java:4.33.5
    sha256: cb9e00d6e3d4b1305f3fdc147490ce347bfe8c05dc821a433b23b2ff28749bb1
    size: 1886461
  - place: jars/py4j-0.10.9.9.jar
    maven: net.sf.py4j:py4j:0.10.9.9
    sha256: bc4c4b1e731ab18496cc6eab31e7353701b32fc5c3047764a0656acf5344a54b
    size: 125939
  - place: jars/rocksdbjni-9.8.4.jar
    maven: org.rocksdb:rocksdbjni:9.8.4
    sha256: b60144a306bf7dd3de2b6fea947681fe940ba1510b9bc36ece836484af7bb7fa
    size: 71683718
  - place: jars/scala-library-2.13.18.jar
    maven: org.scala-lang:scala-library:2.13.18
    sha256: 4e85d96ff7bc7dc627985523c3541b9917aaa08e956391380c42db21a2c4e5a0
    size: 5940741
  - place: jars/scala-parallel-collections_2.13-1.2.0.jar
    maven: org.scala-lang.modules:scala-parallel-collections_2.13:1.2.0
    sha256: 4eae6e68cf44e9f709970355590ae981883edf6484608d747376a56cbb285432
    size: 1120803
  - place: jars/scala-parser-combinators_2.13-2.4.0.jar
    maven: org.scala-lang.modules:scala-parser-combinators_2.13:2.4.0
    sha256: e36dccdc21fd4bc770907a9e126d7e3901e71a191eb9ea8e93a0227774e0945d
    size: 189196
  - place: jars/scala-reflect-2.13.18.jar
    maven: org.scala-lang:scala-reflect:2.13.18
    sha256: 6935ff1982b2ac93d695f15aa66921be2f602921277afe002f018fd8c7d6e29b
    size: 3814367
  - place: jars/scala-xml_2.13-2.4.0.jar
    maven: org.scala-lang.modules:scala-xml_2.13:2.4.0
    sha256: b549a1bf335bc4528cf26f005894c7c37220ac4e8450847973d8f4001b8f59ea
    size: 550879
  - place: jars/slf4j-api-2.0.17.jar
    maven: org.slf4j:slf4j-api:2.0.17
    sha256: 7b751d952061954d5abfed7181c1f645d336091b679891591d63329c622eb832
    size: 69908
  - place: jars/snakeyaml-2.5.jar
    maven: org.yaml:snakeyaml:2.5
    sha256: e6682acf1ace77508ef13649cbf4f8d09d2cf5457bdb61d25ffb6ac0233d78dd
    size: 340015
  - place: jars/snappy-java-1.1.10.8.jar
    maven: org.xerial.snappy:snappy-java:1.1.10.8
    sha256: 50485d06037fea3d6e40c968386feeca6338cc9872e25549593ff3eb352cefcc
    size: 2445419
  - place: jars/spark-catalyst_2.13-4.3.0.jar
    maven: org.apache.spark:spark-catalyst_2.13:4.3.0
    sha256: fd5389b911fe3fee92974969c65cdba352381b7b9e06a1f6d840ca83c392e9f5
    size: 20016241
  - place: jars/spark-common-utils-java_2.13-4.3.0.jar
    maven: org.apache.spark:spark-common-utils-java_2.13:4.3.0
    sha256: a899adbe8a189da0f84c1ff30573c661ec78531831cfe0462c0584347ec593bb
    size: 85014
  - place: jars/spark-common-utils_2.13-4.3.0.jar
    maven: org.apache.spark:spark-common-utils_2.13:4.3.0
    sha256: 87172e3ab48777ea2ab31b0659a3da5e13aa2a3155d0a3c315ecff9691810ad9
    size: 605625
  - place: jars/spark-config_2.13-4.3.0.jar
    maven: org.apache.spark:spark-config_2.13:4.3.0
    sha256: b5e34429748b8bae19c1496af6599a42dff9a2b7e52327a841a0b09a937a6853
    size: 1909808
  - place: jars/spark-core_2.13-4.3.0.jar
    maven: org.apache.spark:spark-core_2.13:4.3.0
    sha256: c6befc2ba429e11a294f83bb659c493d7cd06aff859bd41185b0f5b60337b936
    size: 16394084
  - place: jars/spark-kvstore_2.13-4.3.0.jar
    maven: org.apache.spark:spark-kvstore_2.13:4.3.0
    sha256: 2e268053cd05db268b1f3cf176b611e70fec998ceecfdcdc4af8717b44ad2f05
    size: 87278
  - place: jars/spark-launcher_2.13-4.3.0.jar
    maven: org.apache.spark:spark-launcher_2.13:4.3.0
    sha256: f0112df405d2f1257a1fed6d00c6841d75e672fd1cff565ab62e9beaab3af726
    size: 82628
  - place: jars/spark-network-common_2.13-4.3.0.jar
    maven: org.apache.spark:spark-network-common_2.13:4.3.0
    sha256: 10c198d0d23abdea22a7994c65604e11aad47e5ed2154aac1d67e221be94e19c
    size: 3340910
  - place: jars/spark-network-shuffle_2.13-4.3.0.jar
    maven: org.apache.spark:spark-network-shuffle_2.13:4.3.0
    sha256: 9b5320ffecab4732d931e38ae0092fd6fbc5a8a59c67c9d818964ed494b46050
    size: 190728
  - place: jars/spark-sketch_2.13-4.3.0.jar
    maven: org.apache.spark:spark-sketch_2.13:4.3.0
    sha256: 20ab57dd7fece531e8fa9ed52118408b4acebaffd3367dc1419f8dec35cffa0d
    size: 38171
  - place: jars/spark-sql-api_2.13-4.3.0.jar
    maven: org.apache.spark:spark-sql-api_2.13:4.3.0
    sha256: b284356c9ee469f269245a303af9530ca2d12343120385484fb4dd6e3e075b14
    size: 3336183
  - place: jars/spark-sql-kafka-0-10_2.13-4.3.0.jar
    maven: org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0
    sha256: 3e458fbf575e8bcdb58f2f3b1a6c51b60e47a75c627f242bc6911fb04de6939b
    size: 498246
  - place: jars/spark-sql_2.13-4.3.0.jar
    maven: org.apache.spark:spark-sql_2.13:4.3.0
    sha256: 55e7ad85b3992085f435aef017f09deb76e6709c1ec63062693fb788ccfb6076
    size: 16032298
  - place: jars/spark-tags_2.13-4.3.0.jar
    maven: org.apache.spark:spark-tags_2.13:4.3.0
    sha256: 36067fd77319d16e3f4c04cb4e1f7b7541d5f095a04ef8aa1e718f6618223ee5
    size: 15597
  - place: jars/spark-token-provider-kafka-0-10_2.13-4.3.0.jar
    maven: org.apache.spark:spark-token-provider-kafka-0-10_2.13:4.3.0
    sha256: e36eeca0a3950518567fa8d744e9948880fdc79a478baadad00e305d145d97c9
    size: 67712
  - place: jars/spark-udf-worker-core_2.13-4.3.0.jar
    maven: org.apache.spark:spark-udf-worker-core_2.13:4.3.0
    sha256: a052d81a85e9ba0925a2242c1019991f409ae305976599bdcb111011c2a1272d
    size: 102818
  - place: jars/spark-udf-worker-proto_2.13-4.3.0.jar
    maven: org.apache.spark:spark-udf-worker-proto_2.13:4.3.0
    sha256: 2b7896dab5fa4190fa6df898096a08897f4d22f16a0cceac36cbac29bf3bcd6b
    size: 408075
  - place: jars/spark-unsafe_2.13-4.3.0.jar
    maven: org.apache.spark:spark-unsafe_2.13:4.3.0
    sha256: 58b4313df1bb62b7e6f048d869b48b4efbd256724f757d118bd9f24b4c0e9958
    size: 148740
  - place: jars/spark-variant_2.13-4.3.0.jar
    maven: org.apache.spark:spark-variant_2.13:4.3.0
    sha256: d076fc09d7378319a6ee7eda72a44e1ec1088cc43f9f127a571c20a698209033
    size: 69608
  - place: jars/stream-2.9.8.jar
    maven: com.clearspring.analytics:stream:2.9.8
    sha256: d18bf0abbc2f84f879172a50efd1e11b4fc0fa0b88e672c43fcc9e5501fd1c8b
    size: 178405
  - place: jars/threeten-extra-1.8.0.jar
    maven: org.threeten:threeten-extra:1.8.0
    sha256: 51e4d21edc4e9447f7760c050e0baee75d7d973f387ba605a17abdc4d24fd6d8
    size: 280525
  - place: jars/tink-1.20.0.jar
    maven: com.google.crypto.tink:tink:1.20.0
    sha256: a8147cea556a34291be1fbc96975dd3006228b653bdfffb8a82c959419ab151f
    size: 2710251
  - place: jars/univocity-parsers-2.9.1.jar
    maven: com.univocity:univocity-parsers:2.9.1
    sha256: 31685122d5e392e98672ed6009a95a4c1623ca1185567bd44ee94527d454e5c3
    size: 447005
  - place: jars/unused-1.0.0.jar
    maven: org.spark-project.spark:unused:1.0.0
    sha256: 00fd27fc9bde701581e7dcf5b95981d9e749a1c176bb8bfcd49f675768ff6bf0
    size: 2777
  - place: jars/xbean-asm9-shaded-4.30.jar
    maven: org.apache.xbean:xbean-asm9-shaded:4.30
    sha256: 20585e381935ef9f6eefbe062fc584958d4f90147df3e45b2534eaa808d09c82
    size: 269761
  - place: jars/xmlschema-core-2.3.1.jar
    maven: org.apache.ws.xmlschema:xmlschema-core:2.3.1
    sha256: 648f7f7e5228d89069cbc54c32404209f242581bc1c1e2e74229114f081071aa
    size: 173439
  - place: jars/xz-1.12.jar
    maven: org.tukaani:xz:1.12
    sha256: 3e158a87bd73d8afb4b6e8239c013b7d049c48563f45860ce99cd2e448cf4a6b
    size: 168792
  - place: jars/zookeeper-3.9.5.jar
    maven: org.apache.zookeeper:zookeeper:3.9.5
    sha256: 936d025db1a85f085edea25048c3f5b3de5fc29329c371a10925e3b78b0b38a0
    size: 1367207
  - place: jars/zookeeper-jute-3.9.5.jar
    maven: org.apache.zookeeper:zookeeper-jute:3.9.5
    sha256: abcbc7f9d6c493daa118da6fa3061a201e2c521217526e8535adfb56b629e52a
    size: 260263
  - place: jars/zstd-jni-1.5.7-7.jar
    maven: com.github.luben:zstd-jni:1.5.7-7
    sha256: d4725bce2c3e4f3df54cbea8bf5966e240872bb7ba7658572ededaef28a01d83
    size: 7400645
