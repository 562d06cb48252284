"""brokers.py use|count PROTOCOL PORT QUEUE: "use" writes, receives and acknowledges a message. "count" prints the unacknowledged ones."""

import asyncio
import sys
import warnings

HOST = "127.0.0.1"
PORT = int(sys.argv[3])
QUEUE = sys.argv[4]
LARGE = b"secret" * 50_000
warnings.simplefilter("ignore", DeprecationWarning)


def use_amqp() -> None:
    import pika

    with pika.BlockingConnection(pika.ConnectionParameters(HOST, PORT)) as connection:
        channel = connection.channel()
        channel.queue_declare(QUEUE, durable=True)
        channel.confirm_delivery()
        channel.basic_publish("", QUEUE, LARGE)
        delivery, _, body = next(channel.consume(QUEUE))
        channel.basic_ack(delivery.delivery_tag)
        print(body, channel.basic_get(QUEUE))


def count_amqp() -> None:
    import pika

    with pika.BlockingConnection(pika.ConnectionParameters(HOST, PORT)) as connection:
        print(connection.channel().queue_declare(QUEUE, passive=True).method.message_count)


def use_kafka() -> None:
    from confluent_kafka import Consumer, Producer

    servers = {"bootstrap.servers": f"{HOST}:{PORT}"}
    producer = Producer({**servers, "enable.idempotence": True})
    producer.produce(QUEUE, LARGE, key="secret")
    producer.flush()
    consumer = Consumer({**servers, "group.id": QUEUE, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([QUEUE])
    (message,) = consumer.consume()
    consumer.commit(message=message, asynchronous=False)
    print(message.offset(), message.value())
    consumer.close()


def count_kafka() -> None:
    from confluent_kafka import Consumer, TopicPartition

    consumer = Consumer({"bootstrap.servers": f"{HOST}:{PORT}", "group.id": QUEUE})
    (partition,) = consumer.committed([TopicPartition(QUEUE, 0)])
    _, end = consumer.get_watermark_offsets(partition)
    print(end - max(0, partition.offset))


async def use_nats() -> None:
    import nats

    connection = await nats.connect(f"nats://{HOST}:{PORT}", token="secret", allow_reconnect=False)
    streams = connection.jetstream()
    await streams.add_stream(name=QUEUE, subjects=[QUEUE], retention="workqueue")
    confirm = await streams.publish(QUEUE, LARGE, headers={"Note": "secret"})
    subscription = await streams.pull_subscribe(QUEUE, "worker")
    (message,) = await subscription.fetch()
    await message.ack_sync(timeout=30)
    print(confirm.seq, message.data)
    await connection.close()


async def count_nats() -> None:
    import nats

    connection = await nats.connect(f"nats://{HOST}:{PORT}", token="secret")
    info = await connection.jetstream().stream_info(QUEUE)
    print(info.state.messages)
    await connection.close()


def use_mongodb() -> None:
    import pymongo

    with pymongo.MongoClient(HOST, PORT) as client:
        orders = client.shop[QUEUE]
        orders.insert_one({"_id": "secret", "note": LARGE})
        print(orders.find_one(), orders.delete_one({"_id": "secret"}).deleted_count)


def count_mongodb() -> None:
    import pymongo

    print(pymongo.MongoClient(HOST, PORT).shop[QUEUE].count_documents({}))


coroutine = globals()[f"{sys.argv[1]}_{sys.argv[2]}"]()
if coroutine:
    asyncio.run(coroutine)
