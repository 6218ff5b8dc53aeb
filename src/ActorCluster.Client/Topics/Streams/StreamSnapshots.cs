using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>
/// Stores and restores the snapshots of one aggregate class. A snapshot only saves time: whatever is wrong with it gives a warning, and the
/// aggregate is folded from its events. The data is the latest event's time, the <see cref="RecentRequests"/>, and the state's JSON.
/// </summary>
internal sealed class StreamSnapshots<T>(ClusterCalls calls)
    where T : class
{
    /// <summary>Each program has its own, so that two services that update one stream do not replace each other's.</summary>
    private static readonly string s_name = $"{typeof(T)} in {Assembly.GetEntryAssembly()?.GetName().Name}";

    /// <summary>Null if the class has no snapshots.</summary>
    public SnapshotName? Name => AggregateType<T>.Instance.SnapshotEvery > 0 ? new(s_name, Tag) : null;

    /// <summary>Covers what folding depends on. That includes the time zone, into which .NET reads a DateTime with an offset.</summary>
    private string Tag =>
        ApplicationCode.HashOf([AggregateType<T>.Instance.CodeFingerprint, calls.Values.Fingerprint, TimeZoneInfo.Local.Id]);

    /// <returns>Null if the snapshot cannot be read.</returns>
    public Fold<T>? Restore(SnapshotReply snapshot, bool hasTwin)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(snapshot.Data));
            var latestAt = DateTimeOffset.FromUnixTimeMilliseconds(reader.ReadInt64());
            var requests = RecentRequests.ReadFrom(reader);
            var json = new Bytes(snapshot.Data.AsMemory((int)reader.BaseStream.Position));
            return new(Read(json), hasTwin ? Read(json) : null) { Version = snapshot.Version, LatestAt = latestAt, Requests = requests };
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Constructors, setters and converters throw all kinds.
            Warn("read", $"the stored one cannot be read: {cause.Message}");
            return null;
        }
    }

    /// <summary>Stores the state of a fold that has a twin and at least one event, if its copy is provably the same.</summary>
    /// <returns>False if the twin now differs from the state. Writing it calls its getters, which may have changed it.</returns>
    public async Task<bool> SaveAsync(string topic, string key, Fold<T> fold, CancellationToken cancellation)
    {
        var json = Serialize(fold, out var problem, out var isTwinIntact);
        if (problem is not null)
        {
            Warn("shape", problem);
            return isTwinIntact;
        }

        try
        {
            var body = new SnapshotBody(s_name, fold.Last!.Version, fold.Last.Offset, DataOf(fold, json), Tag);
            var request = new ApiRequest(HttpMethod.Put, StreamPages.PathOf(topic, key, "/snapshot"), Json.Lenient(body));
            await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
        {
            Warn(failure.Code, failure.Message);
        }

        return true;
    }

    private static byte[] DataOf(Fold<T> fold, Bytes json)
    {
        using var data = new MemoryStream();
        using var writer = new BinaryWriter(data);
        writer.Write(fold.LatestAt.ToUnixTimeMilliseconds());
        fold.Requests.WriteTo(writer);
        writer.Write(json.Span);
        return data.ToArray();
    }

    private static string? Describe(ValueLoss? loss) => loss is null ? null : $"${loss.Path}: {loss.Reason}";

    private Bytes Serialize(Fold<T> fold, out string? problem, out bool isTwinIntact)
    {
        var comparison = new StateComparison();
        Bytes json = default;
        var writeProblem = ProblemOf(() =>
        {
            json = calls.Values.WriteUnverified(fold.Twin, typeof(T));
            return null;
        });
        var twinProblem = ProblemOf(() => comparison.OfTwins(fold.State!, fold.Twin!));
        isTwinIntact = twinProblem is null;
        problem = writeProblem ?? twinProblem ?? ProblemOf(() =>
        {
            var copy = Read(json);
            return comparison.OfTwins(copy, Read(json)) ?? comparison.OfCopy(fold.State!, copy);
        });
        return json;

        static string? ProblemOf(Func<ValueLoss?> step)
        {
            try
            {
                return Describe(step());
            }
            catch (Exception cause) when (cause is not OutOfMemoryException)
            {
                // The step runs the application's getters, constructors and converters.
                return cause.Message;
            }
        }
    }

    private T Read(Bytes json) => calls.Values.Read<T>(json) ?? throw new JsonException("it is null");

    private void Warn(string kind, string cause) => calls.SnapshotWarnings.Once(typeof(T).ToString(), kind, cause);
}
