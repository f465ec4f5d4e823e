#!/bin/sh
# Records transcripts with Kafka Streams. Requires JDK 25 or later and Maven.
#
#   record.sh DIRECTORY [-Druns=4] [-Donly=REGEXP] [-Dstores=rocksdb|memory]
set -eu
output=${1:?usage: record.sh DIRECTORY [-Druns=N] [-Donly=REGEXP] [-Dstores=KIND]}
shift
source=$(dirname "$0")
build=$(mktemp -d)
trap 'rm -rf "$build"' EXIT

mvn -B -q -f "$source/pom.xml" dependency:build-classpath -Dmdep.outputFile="$build/classpath"
classpath=$build:$(cat "$build/classpath")
javac -cp "$classpath" -d "$build" "$source"/*.java
java -cp "$classpath" -Djava.io.tmpdir="$build" "$@" Recorder "$output"
