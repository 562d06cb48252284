"""refusals.py create|publish PROTOCOL PORT QUEUE, or refusals.py call PORT: prints the results of 3 publishes, or of 200 calls of gRPC."""

import asyncio
import sys
import warnings

HOST = "127.0.0.1"
MESSAGES = [b"secret"] * 3 if sys.argv[1] == "publish" else []
warnings.simplefilter("ignore", DeprecationWarning)


def call(port: int) -> None:
    import grpc

    with grpc.insecure_channel(f"{HOST}:{port}", [("grpc.enable_http_proxy", 0)]) as channel:
        for _ in range(200):
            print(channel.unary_unary("/shop.v1.Cart/Add").future(b"x" * 200_000).code().value[0])


async def use_amqp(port: int, queue: str) -> None:
    import pika

    with pika.BlockingConnection(pika.ConnectionParameters(HOST, port)) as connection:
        channel = connection.channel()
        channel.queue_declare(queue, durable=True)
        channel.confirm_delivery()
        for message in MESSAGES:
            try:
                channel.basic_publish("", queue, message, pika.BasicProperties(headers={"CC": [queue]}), mandatory=True)
                print("ok")
            except pika.exceptions.AMQPError as error:
                print(type(error).__name__)


async def use_kafka(port: int, queue: str) -> None:
    from confluent_kafka import Consumer, Producer, TopicPartition

    servers = {"bootstrap.servers": f"{HOST}:{port}"}
    producer = Producer({**servers, "retries": 0})
    while not producer.list_topics(queue).topics[queue].partitions:
        await asyncio.sleep(0.05)
    Consumer({**servers, "group.id": queue}).get_watermark_offsets(TopicPartition(queue, 0), timeout=30)  # waits for the leader
    for message in MESSAGES:
        producer.produce(queue, message, on_delivery=lambda error, _: print(error.name() if error else "ok"))
        producer.flush()


async def use_nats(port: int, queue: str) -> None:
    import nats

    connection = await nats.connect(f"nats://{HOST}:{port}", token="secret", allow_reconnect=False)
    streams = connection.jetstream()
    await streams.add_stream(name=queue, subjects=[queue])
    for message in MESSAGES:
        try:
            await streams.publish(queue, message)
            print("ok")
        except nats.errors.Error as error:
            print(type(error).__name__)
    await connection.close()


if sys.argv[1] == "call":
    call(int(sys.argv[2]))
else:
    asyncio.run(globals()["use_" + sys.argv[2]](int(sys.argv[3]), sys.argv[4]))
