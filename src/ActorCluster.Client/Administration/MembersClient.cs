using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class MembersClient(ClusterCalls calls) : IMembersClient
{
    private const string Service = "/etcdserverpb.Cluster";

    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The members are those of the default space, whatever space the client uses.</summary>
    private readonly ClusterCalls _calls = calls.InSpace("default");

    public static MemberStanding RoleOf(MemberStatusResponse status) =>
        status.Leader == status.Header.MemberId ? MemberStanding.Leader
        : status.IsLearner ? MemberStanding.Learner
        : status.Leader == 0 ? MemberStanding.Candidate
        : MemberStanding.Follower;

    public async Task<IReadOnlyList<ClusterMember>> ListAsync(CancellationToken cancellationToken = default) =>
        Read((await EntriesAsync(linearizable: true, cancellationToken).ConfigureAwait(false)).Members);

    public async Task<IReadOnlyList<ClusterMemberStatus>> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        var all = await EntriesAsync(linearizable: false, cancellationToken).ConfigureAwait(false);
        return await Task.WhenAll(all.Members.Select(member => StatusAsync(member, all, cancellationToken))).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<ClusterMember>> AddAsync(
        string name, MemberEndpoints addresses, bool staysLearner = false, CancellationToken cancellationToken = default)
    {
        var request = new AddMemberRequest
        {
            Name = name,
            PeerUrl = addresses.Remoting ?? "",
            Client = addresses.Client ?? "",
            Http = addresses.Http ?? "",
            IsLearner = staysLearner,
        };
        var added = await _calls
            .CallAsync($"{Service}/MemberAdd", request, AddMemberResponse.Parser, Repetition.OnlyIfNotDone, cancellationToken)
            .ConfigureAwait(false);
        return Read(added.Members);
    }

    public Task<IReadOnlyList<ClusterMember>> PromoteAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync("MemberPromote", name, new MemberRequest(), cancellationToken);

    public Task<IReadOnlyList<ClusterMember>> UpdateAsync(
        string name, MemberEndpoints addresses, CancellationToken cancellationToken = default)
    {
        string[] peers = addresses.Remoting is null ? [] : [addresses.Remoting];
        var request = new MemberRequest { PeerUrls = { peers }, Client = addresses.Client ?? "", Http = addresses.Http ?? "" };
        return ChangeAsync("MemberUpdate", name, request, cancellationToken);
    }

    public Task<IReadOnlyList<ClusterMember>> RemoveAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync("MemberRemove", name, new MemberRequest(), cancellationToken);

    public async Task<long> MoveLeaderAsync(string name, CancellationToken cancellationToken = default)
    {
        var all = await EntriesAsync(linearizable: true, cancellationToken).ConfigureAwait(false);
        var target = Find(all, name);
        if (target.IsLearner)
        {
            throw new ActorClusterException(ErrorCodes.Conflict, $"a learner cannot lead: first 'member promote {name}'");
        }

        var status = await NodeStatusAsync(cancellationToken).ConfigureAwait(false);
        var leader = all.Members.FirstOrDefault(member => member.Id == status.Leader)
            ?? throw new ActorClusterException(ErrorCodes.Unavailable, "no leader is known; try again once a majority of the members runs");
        var atLeader = (_calls.IsInProcess ? _calls : CallsTo(leader, all)) ?? throw new ActorClusterException(
            ErrorCodes.Unavailable, $"the client address of {leader.Name}, which leads, is not known yet; try again");
        var request = new MemberRequest { Id = target.Id };
        var moved = await atLeader
            .CallAsync("/etcdserverpb.Maintenance/MoveLeader", request, HeaderResponse.Parser, Repetition.OnlyIfNotDone, cancellationToken)
            .ConfigureAwait(false);
        return moved.Header.Term;
    }

    /// <summary>The members that the node knows. This needs no majority, unless the node has not read its log yet.</summary>
    public async Task<IEnumerable<string>> KnownNamesAsync(CancellationToken cancellation)
    {
        var known = await EntriesAsync(linearizable: false, cancellation).ConfigureAwait(false);
        var all = known.Members.Count > 0 ? known : await EntriesAsync(linearizable: true, cancellation).ConfigureAwait(false);
        return all.Members.Select(member => member.Name).Where(name => name.Length > 0);
    }

    /// <summary>The members that the node has applied. This needs no majority.</summary>
    public async Task<IReadOnlyList<ClusterMember>> KnownAsync(CancellationToken cancellation) =>
        Read((await EntriesAsync(linearizable: false, cancellation).ConfigureAwait(false)).Members);

    /// <summary>The status of the one node that takes the call.</summary>
    public Task<MemberStatusResponse> NodeStatusAsync(CancellationToken cancellation) =>
        _calls.CallAsync("/etcdserverpb.Maintenance/Status", new NoFields(), MemberStatusResponse.Parser, Repetition.Read, cancellation);

    private static MemberEntry Find(MembersResponse all, string name) =>
        all.Members.FirstOrDefault(member => member.Name == name)
        ?? all.Members.FirstOrDefault(member => $"{member.Id:x}" == name)
        ?? throw new ActorClusterException(
            ErrorCodes.NotFound, $"no member is called {name}; there are {string.Join(", ", all.Members.Select(member => member.Name))}");

    private static ClusterMember[] Read(IEnumerable<MemberEntry> members) =>
    [
        .. members.Select(
            each => new ClusterMember(each.Id, each.Name, HostOf(each.PeerUrls), HostOf(each.ClientUrls), each.IsLearner, each.IsToVote)),
    ];

    private static string HostOf(IReadOnlyList<string> urls) => urls.Count == 0 ? "" : Endpoints.HostAndPort(urls[0]);

    private Task<MembersResponse> EntriesAsync(bool linearizable, CancellationToken cancellation) => _calls.CallAsync(
        $"{Service}/MemberList", new MembersRequest { Linearizable = linearizable }, MembersResponse.Parser, Repetition.Read, cancellation);

    private async Task<IReadOnlyList<ClusterMember>> ChangeAsync(
        string method, string name, MemberRequest request, CancellationToken cancellation)
    {
        request.Id = Find(await EntriesAsync(linearizable: true, cancellation).ConfigureAwait(false), name).Id;
        var changed = await _calls.CallAsync($"{Service}/{method}", request, MembersResponse.Parser, Repetition.OnlyIfNotDone, cancellation)
            .ConfigureAwait(false);
        return Read(changed.Members);
    }

    /// <returns>Null if the member's address is not known.</returns>
    private ClusterCalls? CallsTo(MemberEntry member, MembersResponse all) =>
        _calls.IsInProcess && member.Id == all.Header.MemberId ? _calls
        : member.ClientUrls.Count > 0 ? _calls.OnceAt(member.ClientUrls[0])
        : null;

    private async Task<ClusterMemberStatus> StatusAsync(MemberEntry member, MembersResponse all, CancellationToken cancellation)
    {
        var silent = new ClusterMemberStatus(member.Name, member.ClientUrls.FirstOrDefault(""), MemberStanding.Unreachable);
        if (CallsTo(member, all) is not { } atMember)
        {
            return silent with { Role = MemberStanding.NotStarted, Error = "its client address is not known" };
        }

        var limit = _calls.Timeout ?? StatusTimeout;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limit);
        try
        {
            var status = await new MembersClient(atMember.WithTimeout(null)).NodeStatusAsync(timeout.Token).ConfigureAwait(false);
            return status.Header.MemberId != member.Id && NameOf(status.Header.MemberId) is { } other
                ? silent with { Error = $"{other} answers at its address" }
                : new ClusterMemberStatus(member.Name, silent.Client, RoleOf(status))
                {
                    Term = status.Term,
                    Leader = NameOf(status.Leader) ?? "",
                    Commit = status.Commit,
                    Applied = status.Applied,
                    Revision = status.Header.Revision,
                    Base = status.LogBase,
                    Snapshot = status.Snapshot,
                    Warnings = [.. status.Warnings],
                    Release = status.Release,
                };
        }
        catch (ActorClusterException failure)
        {
            return silent with { Error = failure.Message };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return silent with { Error = $"no answer within {limit.TotalSeconds} s" };
        }

        string? NameOf(ulong id) => all.Members.FirstOrDefault(each => each.Id == id)?.Name;
    }
}
