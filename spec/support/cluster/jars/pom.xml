<?xml version="1.0" encoding="UTF-8"?>
<!--
  The parent pom for the jars of real test clusters. Each folder beside this file has a small pom for one Kafka release,
  or for a Kafka release with a different ZooKeeper. To add a release, add a folder whose name begins with the Kafka
  version (see ../kafkaJars.ts).
-->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>zookeeper-consumer-connector.spec</groupId>
  <artifactId>jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The SLF4J binding that writes the brokers' log, for releases that bring none of their own. -->
    <reload4j.binding.version>1.7.36</reload4j.binding.version>
  </properties>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
