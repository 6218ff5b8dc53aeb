using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
public sealed class KafkaLimitsTests : IAsyncLifetime
{
    private readonly KafkaNode _node = new() { Settings = "" };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_full_disk_fails_each_kind_of_producer_with_an_error_instead_of_a_timeout()
    {
        var topic = await _node.CreateAsync();
        FillableDisk.Show(_node.Served.Node.Replica, 100);

        Assert.Equal(ErrorCode.PolicyViolation, await ErrorOfAsync(topic, "acks=1"));
        Assert.Equal(ErrorCode.PolicyViolation, await ErrorOfAsync(topic, "enable.idempotence=true"));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, await ErrorOfAsync("missing", "acks=1"));
    }

    private async Task<ErrorCode> ErrorOfAsync(string topic, string settings)
    {
        using var producer = _node.Producer($"{settings},message.timeout.ms=30000");
        return (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(topic, new()))).Error.Code;
    }
}
