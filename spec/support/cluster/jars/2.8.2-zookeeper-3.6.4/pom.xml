<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>zookeeper-consumer-connector.spec</groupId>
    <artifactId>jars</artifactId>
    <version>1</version>
  </parent>
  <artifactId>kafka-2.8.2-zookeeper-3.6.4</artifactId>
  <packaging>pom</packaging>

  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>2.8.2</version>
    </dependency>
    <!-- Replaces ZooKeeper 3.5.9, which comes with this Kafka release. -->
    <dependency>
      <groupId>org.apache.zookeeper</groupId>
      <artifactId>zookeeper</artifactId>
      <version>3.6.4</version>
    </dependency>
    <!-- The ZooKeeper server needs this library, but Maven does not add it automatically. -->
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <version>3.2.5</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-reload4j</artifactId>
      <version>${reload4j.binding.version}</version>
    </dependency>
  </dependencies>
</project>
