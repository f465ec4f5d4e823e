# Runs the attempts that ../security_logins.go describes, with confluent-kafka.
import sys
import time
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition


def exchange(address, protocol, mechanism, authority, certificate, secret, topic, value):
    errors, deliveries = [], []
    settings = {"bootstrap.servers": address, "security.protocol": protocol, "log_level": 0,
                "ssl.ca.location": authority, "error_cb": errors.append}
    if protocol == "SSL":
        settings.update({"ssl.certificate.location": certificate, "ssl.key.location": certificate})
    elif mechanism == "OAUTHBEARER":
        settings.update({"sasl.mechanism": mechanism,
                         "oauth_cb": lambda _: (secret, time.time() + 600)})
    else:
        settings.update({"sasl.mechanism": mechanism, "sasl.username": "admin",
                         "sasl.password": secret})

    producer = Producer(settings)
    producer.produce(topic, value, partition=0, on_delivery=lambda e, _: deliveries.append(e))
    while not errors and not deliveries:
        producer.poll(0.05)
    if errors or deliveries[0]:
        raise KafkaException(*errors, *deliveries)

    consumer = Consumer({**settings, "group.id": topic, "enable.auto.commit": False,
                         "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    read = None
    while not errors and read is None:
        read = consumer.poll(0.05)
    consumer.close()
    if errors or read.error():
        raise KafkaException(errors or read.error())
    return read.value().decode()


for line in sys.stdin:
    try:
        print("read", exchange(*line.rstrip("\n").split("\t")))
    except KafkaException as error:
        print("failed", repr(error))
