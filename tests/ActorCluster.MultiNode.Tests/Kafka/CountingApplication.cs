using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace ActorCluster.MultiNode.Tests.Kafka;

/// <summary>Counts a topic's records by key with Streamiz. Its store is in memory, so each start restores the changelog.</summary>
internal static class CountingApplication
{
    public const string Command = "count-with-streamiz";
    public const string User = "counter";
    public const string Password = "secret";
    public const string Input = "counter-words";
    public const string Output = "counter-counts";
    public const string Changelog = "counter-store-changelog";

    /// <summary>Runs until its standard input is closed, or a stream thread has failed.</summary>
    public static async Task<int> RunAsync(string brokers, string folder)
    {
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "counter",
            BootstrapServers = brokers,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = User,
            SaslPassword = Password,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 500,
            StateDir = folder,

            // Each start takes a new transactional ID, so the killed process's transaction ends only by this timeout.
            TransactionTimeoutMs = 15_000,
        };
        var builder = new StreamBuilder();
        builder.Stream<string, string>(Input).GroupByKey()
            .Count(InMemory.As<string, long>("store").WithKeySerdes<StringSerDes>().WithValueSerdes<Int64SerDes>())
            .ToStream().MapValues((count, _) => $"{count}").To(Output);

        var failed = new TaskCompletionSource();
        using var stream = new KafkaStream(builder.Build(), config);
        stream.StateChanged += (_, state) =>
        {
            if (state == KafkaStream.State.ERROR || state == KafkaStream.State.NOT_RUNNING)
            {
                failed.TrySetResult();
            }
        };
        await stream.StartAsync();
        return await Task.WhenAny(failed.Task, Task.Run(Console.In.ReadToEnd)) == failed.Task ? 1 : 0;
    }
}
