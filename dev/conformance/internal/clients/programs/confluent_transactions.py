# Runs the transactions that cases/transactions.go describes, with confluent-kafka:
# BOOTSTRAP TOPIC GROUP
import sys
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

bootstrap, topic, group = sys.argv[1:4]
member = Consumer({"bootstrap.servers": bootstrap, "group.id": group})


def begin():
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": group})
    producer.init_transactions(30)
    return producer


def write(producer, value, offset):
    producer.begin_transaction()
    producer.produce(topic, value)
    producer.flush(30)
    producer.send_offsets_to_transaction(
        [TopicPartition(topic, 0, offset)], member.consumer_group_metadata(), 30)


first = begin()
write(first, "committed", 1)
first.commit_transaction(30)
write(first, "aborted", 2)
first.abort_transaction(30)
write(first, "fenced", 3)
second = begin()
try:
    first.commit_transaction(30)
    sys.exit("a producer commits that was replaced")
except KafkaException as error:
    if not error.args[0].fatal():
        raise
write(second, "last", 4)
second.commit_transaction(30)
