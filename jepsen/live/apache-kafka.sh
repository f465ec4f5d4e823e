#!/bin/sh
# Runs one Apache Kafka node with the arguments of `odradek serve`, so that it can be measured:
#
#	CLASSPATH='/opt/kafka/libs/*' odradek jepsen failover --binary jepsen/live/apache-kafka.sh
#
# Topics get three replicas, as in an Odradek cluster. All timeouts keep Kafka's defaults.
set -eu
: "${CLASSPATH:?set it to the jars of Apache Kafka}"
settings='process.roles=broker,controller
default.replication.factor=3'
shift # serve
while [ $# -gt 0 ]; do
	case $1 in
	--*=*) setting=${1#--} && shift ;;
	*) setting=${1#--}=$2 && shift 2 ;;
	esac
	case $setting in log.dirs=*) data=${setting#*=} ;; esac
	settings="$settings
$setting"
done
printf '%s\n' "$settings" >"$data.properties"
if [ ! -e "$data/meta.properties" ]; then
	java kafka.tools.StorageTool format -t odradekFailoverCluster -c "$data.properties"
fi
exec java -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 kafka.Kafka "$data.properties"
