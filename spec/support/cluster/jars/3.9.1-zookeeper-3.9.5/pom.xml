<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>zookeeper-consumer-connector.spec</groupId>
    <artifactId>jars</artifactId>
    <version>1</version>
  </parent>
  <artifactId>kafka-3.9.1-zookeeper-3.9.5</artifactId>
  <packaging>pom</packaging>

  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>3.9.1</version>
    </dependency>
    <!-- Replaces ZooKeeper 3.8.4, which comes with this Kafka release. -->
    <dependency>
      <groupId>org.apache.zookeeper</groupId>
      <artifactId>zookeeper</artifactId>
      <version>3.9.5</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-reload4j</artifactId>
      <version>${reload4j.binding.version}</version>
    </dependency>
  </dependencies>
</project>
