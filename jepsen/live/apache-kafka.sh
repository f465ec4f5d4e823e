#!/bin/sh
# Runs one Apache Kafka node with the arguments of `odradek serve`, so that it can be measured:
#
#	CLASSPATH='/opt/kafka/libs/*' odradek jepsen failover --binary jepsen/live/apache-kafka.sh
#
# Topics get three replicas and listeners a backlog of 4096, as in an Odradek cluster.
# All timeouts keep Kafka's defaults.
# For a single node, the caller sets STANDALONE_CONTROLLER to a free HOST:PORT.
set -eu
: "${CLASSPATH:?set it to the jars of Apache Kafka}"
settings='process.roles=broker,controller
default.replication.factor=3
socket.listen.backlog.size=4096'
shift # serve
while [ $# -gt 0 ]; do
	case $1 in
	--*=*) setting=${1#--} && shift ;;
	*) setting=${1#--}=$2 && shift 2 ;;
	esac
	case $setting in
	log.dirs=*) data=${setting#*=} ;;
	node.id=*) id=${setting#*=} ;;
	listeners=*) listeners=${setting#*=} ;;
	log.retention.check.interval.ms=*) # Kafka would delay the first check by 30 s, and check producers apart
		settings="$settings
producer.id.expiration.check.interval.ms=${setting#*=}
log.initial.task.delay.ms=${setting#*=}" ;;
	esac
	settings="$settings
$setting"
done
if [ -n "${STANDALONE_CONTROLLER:-}" ]; then # the last value of a setting applies
	settings="$settings
listeners=$listeners,CONTROLLER://$STANDALONE_CONTROLLER
controller.listener.names=CONTROLLER
controller.quorum.voters=$id@$STANDALONE_CONTROLLER
default.replication.factor=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1"
fi
printf '%s\n' "$settings" >"$data.properties"
if [ ! -e "$data/meta.properties" ]; then
	java -XX:TieredStopAtLevel=1 kafka.tools.StorageTool format -t odradekFailoverCluster -c "$data.properties"
fi
# A killed JVM leaves its codecs' native libraries in its temporary directory.
exec java -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -Djava.io.tmpdir="$(dirname "$data")" \
	kafka.Kafka "$data.properties"
