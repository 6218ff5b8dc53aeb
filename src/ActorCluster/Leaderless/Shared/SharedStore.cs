using System.Collections.Immutable;
using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.Configuration;
using Akka.DistributedData.Durable;
using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Shared;

/// <summary>
/// The durable store of Akka.DistributedData, in the node's own SQLite file. It confirms a change once that is on the disk. Changes that
/// come while others are written share the next transaction; of several changes of one key only the last is written.
/// </summary>
internal sealed class SharedStore : ReceiveActor, IWithTimers
{
    internal const string FileKey = "actorcluster-file";

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, SharedState> _states = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _weights = new(StringComparer.Ordinal);
    private readonly List<StoreReply> _replies = [];
    private readonly string _path;
    private SharedFile? _file;
    private bool _isWriting;
    private bool _isFailing;

    /// <param name="config"><c>akka.cluster.distributed-data.durable</c>.</param>
    public SharedStore(Config config)
    {
        _path = config.GetString(FileKey);
        Receive<LoadAll>(_ => Load());
        Receive<Akka.DistributedData.Durable.Store>(Keep);
        Receive<WriteEnded>(End);
        Receive<WriteAgain>(_ => Write());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>False if an application keeps durable data of its own with Akka.DistributedData.</summary>
    public static bool IsUsedBy(ActorSystem system) =>
        system.Settings.Config.GetString($"akka.cluster.distributed-data.durable.{FileKey}") is { Length: > 0 };

    protected override void PostStop()
    {
        using var file = _file;
        try
        {
            if (!_isWriting && _states.Count == 0)
            {
                file?.End();
            }
        }
        catch (SqliteException cause)
        {
            _log.Warning("{0} cannot be written, so the next start counts as one after a crash: {1}", _path, cause.Message);
        }
    }

    private void Load()
    {
        try
        {
            _file = new SharedFile(_path);
            var states = _file.Read().ToImmutableDictionary(
                state => state.Key, state => new DurableDataEnvelope(SharedReplica.Of(Weigh(state.Key, state.Value))));
            if (states.Count > 0)
            {
                Sender.Tell(new LoadData(states));
            }

            Sender.Tell(LoadAllCompleted.Instance);
        }
        catch (Exception cause) when (cause is SqliteException or FormatException)
        {
            throw new LoadFailedException($"{_path} cannot be read ({cause.Message}). {SharedFile.Remedy}", cause);
        }
    }

    private void Keep(Akka.DistributedData.Durable.Store store)
    {
        _states[store.Key] = Weigh(store.Key, ((SharedReplica)store.Data.Data).State);
        if (store.Reply is not null)
        {
            _replies.Add(store.Reply);
        }

        Write();
    }

    private SharedState Weigh(string key, SharedState state)
    {
        var bytes = state.HeapBytes + (4L * key.Length);
        if (bytes - _weights.GetValueOrDefault(key) is not 0 and var growth)
        {
            _weights[key] = bytes;
            Context.System.EventStream.Publish(new Grown(growth));
        }

        return state;
    }

    private void Write()
    {
        if (_isWriting || _states.Count == 0)
        {
            return;
        }

        _isWriting = true;
        KeyValuePair<string, SharedState>[] states = [.. _states];
        StoreReply[] replies = [.. _replies];
        _states.Clear();
        _replies.Clear();
        var file = _file!;
        BlockingThreads.RunAsync(() => file.Write(states)).PipeTo(
            Self, success: () => new WriteEnded(replies, states, null), failure: cause => new WriteEnded(replies, states, cause));
    }

    private void End(WriteEnded ended)
    {
        var wasFailing = _isFailing;
        (_isWriting, _isFailing) = (false, ended.Failure is not null);
        if (_isFailing != wasFailing)
        {
            Context.System.EventStream.Publish(new DiskChanged(_isFailing));
        }

        foreach (var reply in ended.Replies)
        {
            reply.ReplyTo.Tell(ended.Failure is null ? reply.SuccessMessage : reply.FailureMessage);
        }

        if (ended.Failure is null)
        {
            Write();
            return;
        }

        if (!wasFailing)
        {
            _log.Error(ended.Failure, "Shared data cannot be written to {0}; this is tried again each second", _path);
        }

        foreach (var (key, state) in ended.States)
        {
            _states.TryAdd(key, state);
        }

        // Reads show these states already.
        Timers.StartSingleTimer(nameof(WriteAgain), new WriteAgain(), PauseAfterFailure);
        if (_replies.Count > 0)
        {
            Write();
        }
    }

    /// <summary>On the event stream: writes have begun to fail, or succeed again.</summary>
    public sealed record DiskChanged(bool IsFailing) : INoSerializationVerificationNeeded;

    /// <summary>On the event stream: the replicator keeps so many more bytes in the heap, or fewer.</summary>
    public sealed record Grown(long Bytes) : INoSerializationVerificationNeeded;

    private sealed record WriteAgain;

    private sealed record WriteEnded(
        IReadOnlyList<StoreReply> Replies, IReadOnlyList<KeyValuePair<string, SharedState>> States, Exception? Failure);
}
