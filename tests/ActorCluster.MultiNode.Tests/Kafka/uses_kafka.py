"""Produces, consumes in a group and administers with kafka-python. The argument is the address."""
import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import ConfigResource, NewPartitions, NewTopic

address = {"bootstrap_servers": sys.argv[1]}
login = {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "PLAIN", "sasl_plain_username": "a", "sasl_plain_password": "b"}
place = TopicPartition("py", 1)

admin = KafkaAdminClient(**address)
admin.create_topics([NewTopic("py", 1, 1)])
admin.create_partitions({"py": NewPartitions(2)})
admin.alter_configs([ConfigResource("TOPIC", "py", {"retention.ms": "600000"})])
assert admin.describe_configs([ConfigResource("TOPIC", "py")])[0].resources[0][4][0][:2] == ("retention.ms", "600000")

producer = KafkaProducer(compression_type="gzip", **address, **login)
for number in range(3):
    producer.send("py", b"v" * 500, b"%d" % number, [("h", b"1")], partition=1, timestamp_ms=100 * (number + 1))
producer.close()

consumer = KafkaConsumer("py", group_id="py-group", auto_offset_reset="earliest", enable_auto_commit=False, **address)
seen = [next(consumer) for _ in range(3)]
assert [(each.offset, each.key, each.headers) for each in seen] == [(n, b"%d" % n, [("h", b"1")]) for n in range(3)]
consumer.commit({place: OffsetAndMetadata(2, "note")})
assert consumer.offsets_for_times({place: 150})[place] == (1, 200)
assert admin.describe_consumer_groups(["py-group"])[0].state == "Stable"
consumer.close()

assert admin.list_consumer_group_offsets("py-group") == {place: (2, "note")}
assert ("py-group", "consumer") in admin.list_consumer_groups()
admin.delete_consumer_groups(["py-group"])
admin.delete_topics(["py"])
assert "py" not in admin.list_topics()
print("done")
