using System.Globalization;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using static ActorCluster.Core.Kafka.GroupState;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// The requests of a group's members. A node keeps nothing about them: a request that waits watches the replicated group, and writes an
/// entry when one of its timeouts is due.
/// </summary>
internal sealed class MembersApi(KafkaLog log, Signals groupChanges, TimeProvider time)
{
    private const int MinSessionMs = 1000;
    private const int MaxSessionMs = 30 * 60 * 1000;
    private const int MaxNameLength = 255;

    /// <summary>
    /// Each heartbeat restarts the session, but one within a tenth of it after the last stored one is only read. The stored session is
    /// longer by that tenth, so no member expires early.
    /// </summary>
    private const int SessionParts = 10;

    /// <summary>A node that is sent a snapshot gets no signal of the changes in it.</summary>
    private const int LookAgainMs = 1000;

    public static void RequireName(string group)
    {
        if (group.Length is 0 or > MaxNameLength)
        {
            throw new KafkaException(KafkaError.InvalidGroupId, $"a group's ID has 1 to {MaxNameLength} characters");
        }
    }

    public async Task<JoinGroupResponse> JoinAsync(Session session, JoinGroupRequest request)
    {
        var member = MemberOf(session, request);
        if (request is { SessionMs: < MinSessionMs or > MaxSessionMs })
        {
            return JoinGroupResponse.Of(KafkaError.InvalidSessionTimeout, request.Member);
        }

        await ReadAsync(session, request.Group);
        session.RequireMembership(request.Group, request.ProtocolType, [member]);
        if (request.Member == "" && member.Instance is null && session.Request.Version >= 4)
        {
            // The client learns its ID first, so that a repeated request adds no second member.
            return JoinGroupResponse.Of(KafkaError.MemberIdRequired, member.Id);
        }

        var isRecent = log.NowUnixMs - IssuedAt(member.Id) < member.SessionMs;
        var mayBeNew = request.Member == "" || (member.Instance is null && isRecent);
        for (var join = new JoinMember(request.Group, request.ProtocolType, member, mayBeNew); ; join = join with { MayBeNew = false })
        {
            var sender = new MemberName(member.Id, member.Instance, -1);
            var group = await WaitAsync(session, await ChangeAsync(session, join), sender, each => each.Members[member.Id].HasJoined);

            // If the next rebalance has begun already, the member joins that one.
            if (group.State != PreparingRebalance)
            {
                var all = group.Members.Values.Select(each => new JoinedMember(each.Id, each.Instance, each.MetadataFor(group.Protocol)));
                JoinedMember[] shown = group.Leader == member.Id ? [.. all] : [];
                return new(KafkaError.None, group.Generation, group.ProtocolType, group.Protocol, group.Leader, false, member.Id, shown);
            }
        }
    }

    public async Task<SyncGroupResponse> SyncAsync(Session session, SyncGroupRequest request)
    {
        var sender = new MemberName(request.Member, request.Instance, request.Generation);
        var view = await ReadAsync(session, request.Group);
        var group = view.Group;
        var isSameProtocol = (request.ProtocolType ?? group.ProtocolType) == group.ProtocolType
            && (request.Protocol ?? group.Protocol) == group.Protocol;
        if (!isSameProtocol && group.Check(sender) == KafkaError.None)
        {
            return new(KafkaError.InconsistentGroupProtocol);
        }

        var assigns = group.Leader == sender.Id && group.State == CompletingRebalance;
        if (assigns || IsHeartbeatDue(session, view, sender))
        {
            var assignments = Array.ConvertAll(request.Assignments, each => (each.Name, each.Bytes.ToArray()));
            group = await ChangeAsync(session, new HearMember(request.Group, sender, assigns ? assignments : null));
        }

        group = await WaitAsync(session, group, sender, each => each.State == CompletingRebalance && each.Generation == sender.Generation);
        return group.Check(sender) is not KafkaError.None and var error ? new(error)
            : group.State == Stable ? new(KafkaError.None, group.ProtocolType, group.Protocol, group.Members[sender.Id].Assignment)
            : new(KafkaError.RebalanceInProgress);
    }

    public async Task<HeartbeatResponse> HeartbeatAsync(Session session, HeartbeatRequest request)
    {
        var sender = new MemberName(request.Member, request.Instance, request.Generation);
        var view = await ReadAsync(session, request.Group);
        var group = IsHeartbeatDue(session, view, sender) ? await ChangeAsync(session, new HearMember(request.Group, sender)) : view.Group;
        var error = group.Check(sender);
        return new(error == KafkaError.None && group.State == PreparingRebalance ? KafkaError.RebalanceInProgress : error);
    }

    public async Task<LeaveGroupResponse> LeaveAsync(Session session, LeaveGroupRequest request)
    {
        var members = request.Member is { } only ? [new(only, null)] : request.Members;
        await ReadAsync(session, request.Group);
        var remove = new RemoveMembers(request.Group, Array.ConvertAll(members, each => new MemberName(each.Id, each.Instance, -1)));
        var errors = (await log.ExecuteAsync<GroupOutcome>(remove, CancellationToken.None)).Parts!;
        return new(
            request.Member is null ? KafkaError.None : errors[0],
            [.. members.Zip(errors, (each, error) => new LeftMember(each.Id, each.Instance, error))]);
    }

    private KafkaMember MemberOf(Session session, JoinGroupRequest request)
    {
        var (client, instance) = (session.Request.ClientId, request.Instance is "" ? null : request.Instance);
        var shown = string.Concat((instance ?? client).EnumerateRunes().Take(MaxNameLength));
        return new(
            request.Member == "" ? $"{shown}-{Guid.NewGuid():N}-{log.NowUnixMs:x}" : request.Member,
            instance, client, session.Host, request.SessionMs + (request.SessionMs / SessionParts),
            request.RebalanceMs > 0 ? request.RebalanceMs : request.SessionMs,
            Array.ConvertAll(request.Protocols, each => new MemberProtocol(each.Name, each.Bytes.ToArray())));
    }

    /// <summary>An ID ends with the time at which it was given out, so no node has to remember it until the member joins.</summary>
    private static long IssuedAt(string id) =>
        long.TryParse(id.AsSpan(id.LastIndexOf('-') + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var ms) ? ms : 0;

    private bool IsHeartbeatDue(Session session, GroupView view, MemberName sender) => view.Group.Check(sender) == KafkaError.None
        && DueUnixMs(view.Group, sender, view.NowUnixMs) <= Math.Max(view.NowUnixMs, log.NowUnixMs);

    /// <summary>When the next heartbeat must be stored. A node also stores them for a member whose request waits.</summary>
    private static long DueUnixMs(KafkaGroup group, MemberName sender, long logUnixMs) => group.Members[sender.Id] switch
    {
        var member when member.HeardUnixMs > logUnixMs => 0,
        var member => Math.Min(group.DueUnixMs, member.HeardUnixMs + (member.SessionMs / (SessionParts + 1))),
    };

    private async Task<GroupView> ReadAsync(Session session, string group)
    {
        RequireName(group);
        var view = await log.ReadAsync(new KafkaGroupQuery(group), session.Closed);
        session.RequireMembership(group, view.Group.ProtocolType, view.Group.Members.Values);
        return view;
    }

    private async Task<KafkaGroup> ChangeAsync(Session session, GroupOperation operation) =>
        await log.ExecuteAsync<GroupOutcome>(operation, session.Closed) switch
        {
            { Error: KafkaError.None, Group: var group } => group,
            { Error: var error } => throw new KafkaException(error, $"group '{operation.Group}' refuses the member"),
        };

    /// <exception cref="KafkaException">The sender is no member any more, or this node is cut off.</exception>
    private async Task<KafkaGroup> WaitAsync(Session session, KafkaGroup group, MemberName sender, Func<KafkaGroup, bool> goesOn)
    {
        while (Waits())
        {
            session.Closed.ThrowIfCancellationRequested();
            using var news = groupChanges.Next(group.Name);
            (group, var logUnixMs, _) = await log.ReadAsync(new KafkaGroupQuery(group.Name), session.Closed);
            if (!Waits())
            {
                break;
            }

            if (DueUnixMs(group, sender, logUnixMs) - Math.Max(logUnixMs, log.NowUnixMs) is > 0 and var leftMs)
            {
                await news.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(leftMs, LookAgainMs)), time, session.Closed);
            }
            else
            {
                var hear = new HearMember(group.Name, sender with { Generation = group.Generation });
                group = (await log.ExecuteAsync<GroupOutcome>(hear, session.Closed)).Group;
            }
        }

        return group;

        bool Waits() => group.Check(sender with { Generation = group.Generation }) is not KafkaError.None and var error
            ? throw new KafkaException(error, $"group '{group.Name}' has lost the member")
            : goesOn(group);
    }
}
