using System.Text;
using ActorCluster.Archive;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Writing;
using ActorCluster.Contracts;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Machine;
using ActorCluster.ObjectStores;
using ActorCluster.Operations;
using Google.Protobuf;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Archive;

/// <summary>A log, its live state and its history in a store, without a node. Each entry takes a second.</summary>
internal sealed class ArchivedLog
{
    public ArchivedLog(IObjectStore store, string id = "c1", params string[] ancestors)
    {
        Live = new(Entries, new(1));
        Commit(WireOperations.Of(LogKind.AgreeOnArchives, []));
        Commit(ArchiveKinds.ToWire(new(id)));
        History = new(store, new(id, id, "default", Live.Applied, NowUnixMs, ancestors));
    }

    /// <summary>A cluster that is restored from an entry of another one.</summary>
    public ArchivedLog(ArchivedLog source, long index, string id, long nowUnixMs)
    {
        Entries.AddRange(source.Entries[..(int)index]);
        Live = new(Entries, new(1));
        NowUnixMs = nowUnixMs;
        Commit(ArchiveKinds.ToWire(new(id)));
        var parent = source.History.History;
        History = new(source.History.Store, new(id, id, "default", Live.Applied, NowUnixMs, [.. parent.Ancestors, parent.Id]));
    }

    public List<Entry> Entries { get; } = [];

    public SimulatedMember Live { get; }

    public HistoryStore History { get; }

    public long NowUnixMs { get; set; } = 1_800_000_000_000;

    public string KeyId { get; set; } = "plain";

    public List<string> Warnings { get; } = [];

    public ReplayTools Tools => new(FeatureList.Operations, Path.GetTempPath(), Stores: null, Warnings.Add);

    public string Hash => StateDigest.OfContent(Live.State);

    public static WireOperation Put(string key, string value) =>
        new() { Put = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) } };

    public static WireOperation Publish(string topic, string key, string data, string type = "type") =>
        new() { Publish = EventsTranslation.ToWire(new Publish(topic, [new(type, key, Encoding.UTF8.GetBytes(data))])) };

    public static WireOperation Index(string topic) => Change(new ConfigureTopic(topic, new() { IndexByKey = true }));

    public static WireOperation Change(TopicChange change) => TopicChangeTranslation.OperationOf(change);

    public static WireOperation Erase(string topic, string key) =>
        WireOperations.Of(LogKind.Stream, ChangeCoding.Encode(new EraseStream(topic, key)).Span);

    public long Commit(params WireOperation[] operations)
    {
        NowUnixMs += 1000;
        var command = CommandBytes.Of(DateTimeOffset.FromUnixTimeMilliseconds(NowUnixMs), operations);
        Entries.Add(new(new(new(1), new(Entries.Count + 1)), EntryKind.Command, command));
        Live.CatchUp();
        return Live.Applied;
    }

    public async Task<LogObject> UploadAsync()
    {
        var uploader = new LogUploader(History, Live, FeatureList.Operations);
        await uploader.UploadAsync(KeyId, (_, _) => { }, default);
        return uploader.End!;
    }

    public async Task<BaseName> WriteBaseAsync()
    {
        await UploadAsync();
        return await new BaseUploader(History, Live).UploadAsync([], KeyId, NowUnixMs, default);
    }

    public Task PruneAsync(long beforeUnixMs) => Retention.PruneAsync(History, Live.Applied, beforeUnixMs, default);

    public async Task<ReplayedState> RestoreAsync(RestorePoint point, string[]? erasuresOf = null) =>
        await new ArchiveRestore(await ReadCatalogAsync(), Tools, erasuresOf, default).SpaceAsync(History.History, point);

    public async Task<VerifiedHistory> VerifyAsync() =>
        await Verification.RunAsync(await ReadCatalogAsync(), History.History, int.MaxValue, Tools, default);

    public Task<ArchiveCatalog> ReadCatalogAsync() => ArchiveCatalog.ReadAsync(History.Store, null, default);
}
