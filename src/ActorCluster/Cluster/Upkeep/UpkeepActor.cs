using System.Buffers.Binary;
using System.Text.Json;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>Answers other members' <see cref="PeerQuestion"/>s. An empty answer means "not now".</summary>
internal sealed class UpkeepActor(Func<Replica?> started) : UntypedActor, IWithTimers
{
    public const string Name = "actorcluster-upkeep";

    private static readonly TimeSpan OfferedFor = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, SnapshotSource> _offered = [];
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Func<Replica?> started) =>
        Akka.Actor.Props.Create(() => new UpkeepActor(started)).WithDispatcher(SnapshotActor.Dispatcher);

    protected override void OnReceive(object message)
    {
        if (message is OfferEnded(var member))
        {
            Close(member);
        }
        else if (started() is { } replica && message is byte[] json && JsonSerializer.Deserialize<PeerQuestion>(json) is { } question
            && question.Cluster == replica.ClusterId && question.To == replica.Name.Name)
        {
            AnswerAsync(replica, question).PipeTo(Sender, useConfigureAwait: true, failure: cause =>
            {
                _log.Info("{0} gets no answer about {1}: {2}", question.From, question.Topic, cause.Message);
                return Array.Empty<byte>();
            });
        }
    }

    protected override void PostStop() => _offered.Keys.ToList().ForEach(Close);

    /// <summary>The cases that use this actor's fields complete without waiting.</summary>
    private async Task<byte[]> AnswerAsync(Replica replica, PeerQuestion question)
    {
        switch (question.Topic)
        {
            case PeerTopic.LowDisk:
                replica.Log.Disk?.Hear(new(question.From), (DiskLevel)question.Number);
                return [1];
            case PeerTopic.Offer:
                return Offer(replica, question) is { } offer ? JsonSerializer.SerializeToUtf8Bytes(offer) : [];
            case PeerTopic.Bytes when _offered.TryGetValue(question.From, out var source):
                Timers.StartSingleTimer(question.From, new OfferEnded(question.From), OfferedFor);
                var length = Math.Min(replica.Settings.Raft.Compaction.MaxChunkBytes, source.Length - question.Number);
                return source.Read(question.Number, (int)length);
            case PeerTopic.Events:
                return await EventFileRepair.EncodeAsync(replica, question.Name, question.Number, question.Count);
            case PeerTopic.Hash:
                return await StateHash.ReadAsync(replica, question.Number) is { } hash ? JsonSerializer.SerializeToUtf8Bytes(hash) : [];
            default:
                return [];
        }
    }

    private SnapshotOffer? Offer(Replica replica, PeerQuestion question)
    {
        Close(question.From);
        if (replica.View.Damage.Problem is not null)
        {
            return new(0, 0, 0, 0);
        }

        var files = new SnapshotFiles(replica.Log.Snapshots);
        if (files.List() is not [var newest, ..] || newest.Last.Index.Value < question.Number)
        {
            // Replayed entries count only once a leader has confirmed them.
            if (replica.WhenServing.IsCompletedSuccessfully)
            {
                replica.Log.RequestSnapshot(new(question.Number));
            }

            return null;
        }

        var source =
            _offered[question.From] = new SnapshotSource(replica.Log.Snapshots, newest, _ => replica.View.Damage.IsSuspected = true);
        Timers.StartSingleTimer(question.From, new OfferEnded(question.From), OfferedFor);
        using var own = files.Open(newest);
        var checksum = source.Read(own.Length - SnapshotFiles.ChecksumSize, SnapshotFiles.ChecksumSize);
        return new(newest.Last.Term.Value, newest.Last.Index.Value, source.Length, BinaryPrimitives.ReadUInt32LittleEndian(checksum));
    }

    private void Close(string member)
    {
        _offered.Remove(member, out var source);
        source?.Dispose();
    }

    private sealed record OfferEnded(string Member);
}
