using System.Reflection;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <summary>
/// Stores and restores the snapshots of one aggregate class. A snapshot only saves time: whatever is wrong with it gives a warning, and the
/// aggregate is folded from its events. The data is the latest event's time, and the state's JSON.
/// </summary>
internal sealed class StreamSnapshots<T>(ClusterCalls calls)
    where T : class
{
    /// <summary>Names the form of the data, so that no release reads another form.</summary>
    private const string Layout = "time, JSON";

    /// <summary>Each program has its own, so that two services that update one stream do not replace each other's.</summary>
    private static readonly string s_name = $"{typeof(T)} in {Assembly.GetEntryAssembly()?.GetName().Name}";

    /// <summary>Null if the class has no snapshots.</summary>
    public SnapshotName? Name => AggregateType<T>.Instance.SnapshotEvery > 0 ? new(s_name, Tag) : null;

    /// <summary>Covers what folding depends on. That includes the time zone, into which .NET reads a DateTime with an offset.</summary>
    private string Tag =>
        ApplicationCode.HashOf([Layout, AggregateType<T>.Instance.CodeFingerprint, calls.Values.Fingerprint, TimeZoneInfo.Local.Id]);

    public static bool IsDue(FoldedStream stream) =>
        AggregateType<T>.Instance.SnapshotEvery is > 0 and var every && stream.EventsSinceSnapshot >= every;

    /// <returns>Null if the snapshot cannot be read.</returns>
    public FoldedStream<T>? Restore(SnapshotReply snapshot)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(snapshot.Data));
            var latestAt = DateTimeOffset.FromUnixTimeMilliseconds(reader.ReadInt64());
            var copied = new CopiedState<T>(new Bytes(snapshot.Data.AsMemory((int)reader.BaseStream.Position)), calls.Values);

            // Only reading it shows that it can be read.
            copied.Make();
            return new(copied) { Version = snapshot.Version, LatestAt = latestAt };
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Constructors, setters and converters throw all kinds.
            Warn("read", $"the stored one cannot be read: {cause.Message}");
            return null;
        }
    }

    /// <summary>Stores the state of a fold that has a twin, if a snapshot is due and its copy is provably the same.</summary>
    public async Task SaveAsync(string topic, string key, Fold<T> fold, CancellationToken cancellation)
    {
        var stream = fold.Finish();
        if (fold.State is null || !IsDue(stream))
        {
            return;
        }

        if (StateCopies.TryWrite(calls.Values, fold.State, fold.Twin, out var problem) is not { } copied)
        {
            Warn("shape", problem);
            return;
        }

        try
        {
            var body = new SnapshotBody(s_name, stream.Version, stream.Offset, DataOf(stream, copied.Json), Tag);
            var request = new ApiRequest(HttpMethod.Put, StreamPages.PathOf(topic, key, "/snapshot"), Json.Lenient(body));
            await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
        {
            Warn(failure.Code, failure.Message);
        }
    }

    private static byte[] DataOf(FoldedStream stream, Bytes json)
    {
        using var data = new MemoryStream();
        using var writer = new BinaryWriter(data);

        // Original times can be finer than a millisecond. Rounded down, a load as of a time could take a later state.
        writer.Write(stream.LatestAt.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds());
        writer.Write(json.Span);
        return data.ToArray();
    }

    private void Warn(string kind, string cause) => calls.State.Get<AggregateWarnings>().NoSnapshot(typeof(T), kind, cause);
}
