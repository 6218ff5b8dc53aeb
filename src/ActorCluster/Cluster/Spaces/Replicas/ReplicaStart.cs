using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;

namespace ActorCluster.Spaces;

/// <summary>Starts a space's replica: the same log and features as the node's own, with a folder and actors of its own.</summary>
internal sealed class ReplicaStart(NodeSpaces spaces)
{
    private static readonly TimeSpan LookupPause = TimeSpan.FromMilliseconds(200);

    private Replica Root => spaces.Root;

    /// <exception cref="IOException">The folder cannot be used, or the space's backup is missing.</exception>
    public async Task<Replica> StartAsync(Space space, ReplicaFolder folder, ReplicaRoom room, Func<long> quotaBytes)
    {
        var (settings, group) = (SettingsOf(space, folder, room), space.Layout.Group);
        var scope = LogScope.Begin(Root.System, space.Name, space.Incarnation);
        IDisposable? claim = null;
        try
        {
            OwnerOnly.CreateFolder(folder.Path);
            claim = Root.Environment.Disk.Claim(settings);
            await spaces.Backups.PrepareAsync(space, settings);
            var stores = Storage.StoreFolder.Of(settings, scope.Log, Root.Log.Snapshots.Stores);
            var snapshots = Root.Log.Snapshots.Beside(DataDirectory.SnapshotsFolder(settings), stores);
            var peers = Root.Node.Peers.Within(scope, envelope => spaces.Courier.Send(group, envelope));
            return Root.Node.Start(new(settings, scope, peers, snapshots, claim)
            {
                Lookup = (asking, stopping) => LookUpAsync(space, folder.MemberId, asking.HasJoined, stopping),
                QuotaBytes = quotaBytes,
            });
        }
        catch
        {
            scope.Stop();
            await scope.WhenStopped;
            claim?.Dispose();
            throw;
        }
    }

    /// <summary>Answers <see cref="RelayProtocol.Members"/>.</summary>
    public static async Task ServeMembersAsync(Replica replica, RelayCall call)
    {
        await replica.CatchUpAsync(Consistency.Linearizable, call.Aborted);
        var reply = new RecordWriter();
        reply.Bytes(replica.Members.Encode().Span);
        reply.Number((long)replica.View.ClusterId);
        await call.SendAsync(reply.Written);
    }

    /// <summary>Once a space has served, an empty replica only joins. Otherwise three that lost their data would found it anew.</summary>
    private NodeSettings SettingsOf(Space space, ReplicaFolder folder, ReplicaRoom room)
    {
        var (own, isFounding) = (Root.Settings, !space.Layout.IsServedIn(Root.ClusterId));
        return own with
        {
            Members = [.. space.Layout.All.Select(replica => replica.Node).Distinct().Order().Select(MemberOf)],
            Join = isFounding ? [] : [own.Self.Client],
            DataDirectory = folder.Path,
            Replica = new(folder.PersistenceId, own.DataDirectory),
            Backups = null,
            Repair = own.Repair with { JoinsWhenEmpty = false },
            Store = own.Store with { MaxOpenFiles = room.StoreFiles },
            ReadModelStore = own.ReadModelStore is { } shared
                ? new(shared.ConnectionString, $"space_{StableId.Of([shared.Schema]) >> 32:x8}_{space.Id}", shared.TakeoverAfter)
                : null,
        };
    }

    /// <summary>Only the address for remoting matters. That of a removed member is never used.</summary>
    private MemberSettings MemberOf(NodeId name) =>
        name == Root.Name ? Root.Settings.Self with { Priority = 0 }
        : HostPort.TryParse(Root.Members.Find(name)?.Remoting, out var remoting) ? new(name, remoting, remoting, remoting, 0)
        : Root.Settings.Self with { Name = name, Priority = 0 };

    /// <summary>Asks the other replicas in turn. A new replica waits until the group's leader has added it.</summary>
    private async Task<KnownCluster> LookUpAsync(Space space, ulong memberId, bool hasJoined, CancellationToken stopping)
    {
        for (var turn = 0; ; turn++)
        {
            var layout = (spaces.Plan.Current.Find(space.Name) ?? space).Layout;
            var others = layout.All.Select(replica => replica.Node).Where(name => name != Root.Name && spaces.Beats.IsUp(name)).ToList();
            if (others.Count > 0 && await AskAsync(others[turn % others.Count], space.Layout.Group, stopping) is { } known
                && (hasJoined || known.Members.Find(Root.Name)?.Id == memberId))
            {
                return known;
            }

            await Task.Delay(LookupPause, Root.Log.Time, stopping);
        }
    }

    /// <summary>Reads a group's members at one of its nodes; null if that reaches no majority.</summary>
    public async Task<KnownCluster?> AskAsync(NodeId peer, ulong group, CancellationToken stopping)
    {
        try
        {
            using var call = spaces.Relay.Open(peer, group, RelayProtocol.Members);
            var reader = new CompactReader(await call.RequireAsync(stopping));
            return new(Configuration.Decode(reader.Bytes().Span), (ulong)reader.Number());
        }
        catch (RelayException)
        {
            return null; // That replica has no majority now, or is new itself.
        }
    }
}
