import sys
from typing import Any

import chaos_client
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

COMMON = {"bootstrap.servers": sys.argv[1], "topic.metadata.refresh.interval.ms": 2000, "reconnect.backoff.max.ms": 1000}
GROUP = {"enable.auto.commit": False, "auto.offset.reset": "earliest", "session.timeout.ms": 6000, "heartbeat.interval.ms": 300}


class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        self.producer: Any = None
        self.consumer: Any = None

    def declare(self, queue: str, partitions: int) -> None:
        admin = AdminClient(COMMON)
        error = admin.create_topics([NewTopic(queue, partitions, 3)], operation_timeout=5, request_timeout=8)[queue].exception()
        if error and error.args[0].code() != KafkaError.TOPIC_ALREADY_EXISTS:
            raise error

    def produce(self, queue: str, partition: int, message: str) -> int:
        if self.producer is None:
            self.producer = Producer({**COMMON, "acks": sys.argv[2], "linger.ms": 0, "message.timeout.ms": 4000})
        reports = []
        self.producer.produce(queue, message, partition=partition, on_delivery=lambda _, record: reports.append(record))
        self.producer.flush()
        if reports[0].error():
            raise KafkaException(reports[0].error())
        return reports[0].offset()

    def poll(self, queue: str, group: str) -> list[tuple[int, int, bytes]]:
        if self.consumer is None:
            self.consumer = Consumer({**COMMON, **GROUP, "group.id": group})
            self.consumer.subscribe([queue])
            self.close = self.consumer.close
        records: list[Any] = []
        while len(records) < 20 and (record := self.consumer.poll(0 if records else 0.1)) is not None:
            records.append(record)
        return [(r.partition(), r.offset(), r.value()) for r in records if not r.error()]

    def commit(self, queue: str, group: str, partition: int, offset: int) -> None:
        if error := self.consumer.commit(offsets=[TopicPartition(queue, partition, offset + 1)], asynchronous=False)[0].error:
            raise KafkaException(error)


chaos_client.serve(Client)
