using static ActorCluster.Core.Raft.ConfigurationChange;

namespace ActorCluster.Core.Raft.Membership;

/// <summary>
/// Computes the next configuration for a membership change (§6, thesis §4.3). A change of voters first produces a joint configuration, with
/// the previous voters as the outgoing ones. Once that is committed, the new configuration follows. Changes of learners and addresses take
/// one step, because they affect no quorum.
/// </summary>
internal static class MembershipRules
{
    /// <summary>Returns the first configuration of a change, or the reason why the change is refused.</summary>
    /// <param name="now">The latest configuration in the log, which is not joint.</param>
    /// <param name="change">The requested change.</param>
    public static (Configuration? Next, ChangeRefusal? Refusal, string Text) Next(
        Configuration now, ConfigurationChange change) => change switch
        {
            AddLearner add => Add(now, add.Member),
            Promote promote => Promoted(now, promote),
            Remove { Among: { } seen } when !HasSameMembers(now, seen) =>
                Refuse(ChangeRefusal.MembersChanged, $"nothing was removed: the members have changed meanwhile, to {now}"),
            Remove remove => Removed(now, remove.Name),
            ChangeAddress address => Moved(now, address),
            _ => throw new ArgumentOutOfRangeException(nameof(change), change, "a change that nobody knows"),
        };

    /// <summary>The configuration that follows a joint one once that is committed: only the incoming voters still vote.</summary>
    public static Configuration EndOf(Configuration joint) => new(MembersOf(joint, joint.Voters), null, MembersOf(joint, joint.Learners));

    private static (Configuration?, ChangeRefusal?, string) Add(Configuration now, MemberInfo member)
    {
        if (now.Members.Count >= Configuration.MaxMembers)
        {
            // Reuses InUse, because a member that runs the previous release could not decode a new kind of refusal.
            return Refuse(ChangeRefusal.InUse, $"a cluster has at most {Configuration.MaxMembers} members: remove one first");
        }

        if (now.Find(member.Name) is not null)
        {
            return Refuse(ChangeRefusal.InUse, $"{member.Name} is a member already");
        }

        if (now.Find(member.Id) is { } same)
        {
            return Refuse(ChangeRefusal.InUse, $"the id {member.Id:x} is {same.Name}'s");
        }

        if (TakenAddress(now, member.Name, member.Remoting, member.Client, member.Http) is { } taken)
        {
            return Refuse(ChangeRefusal.InUse, taken);
        }

        return (new Configuration(MembersOf(now, now.Voters), null, [.. MembersOf(now, now.Learners), member]), null, "");
    }

    private static (Configuration?, ChangeRefusal?, string) Promoted(Configuration now, Promote promote)
    {
        if (now.Find(promote.Name) is not { } learner)
        {
            return NoSuch(promote.Name);
        }

        if (!now.IsLearner(promote.Name))
        {
            return Refuse(ChangeRefusal.NotALearner, $"{promote.Name} has a vote already");
        }

        var promoted = learner with { DataId = promote.DataId == default ? learner.DataId : promote.DataId, IsToVote = false };
        var voters = MembersOf(now, now.Voters);
        return (new Configuration([.. voters, promoted], voters, MembersOf(now, now.Learners).Where(other => other != learner)), null, "");
    }

    private static (Configuration?, ChangeRefusal?, string) Removed(Configuration now, NodeId name)
    {
        if (now.Find(name) is not { } gone)
        {
            return NoSuch(name);
        }

        var voters = MembersOf(now, now.Voters);
        if (now.IsLearner(name))
        {
            return (new Configuration(voters, null, MembersOf(now, now.Learners).Where(other => other != gone)), null, "");
        }

        if (voters.Count == 1)
        {
            return Refuse(ChangeRefusal.LastVoter, $"{name} is the last voter");
        }

        return (new Configuration(voters.Where(other => other != gone), voters, MembersOf(now, now.Learners)), null, "");
    }

    private static (Configuration?, ChangeRefusal?, string) Moved(Configuration now, ChangeAddress address)
    {
        if (now.Find(address.Name) is not { } before)
        {
            return NoSuch(address.Name);
        }

        var after = before with
        {
            Remoting = address.Remoting.Length > 0 ? address.Remoting : before.Remoting,
            Client = address.Client.Length > 0 ? address.Client : before.Client,
            Http = address.Http.Length > 0 ? address.Http : before.Http,
        };
        var next = new Configuration(With(now.Voters), null, With(now.Learners));
        return TakenAddress(next, address.Name, address.Remoting, address.Client, address.Http) is { } taken
            ? Refuse(ChangeRefusal.InUse, taken)
            : (next, null, "");

        IEnumerable<MemberInfo> With(IReadOnlyList<NodeId> names) => MembersOf(now, names).Select(member =>
            member == before ? after : address.IsOwn && member.Remoting == after.Remoting ? Displaced(member, before, after) : member);
    }

    /// <summary>
    /// Two members that have exchanged their addresses would each wait for the other to leave. So the member whose place is taken gets the
    /// addresses that become free. If it runs elsewhere, it corrects them itself.
    /// </summary>
    private static MemberInfo Displaced(MemberInfo member, MemberInfo moverBefore, MemberInfo moverAfter) => member with
    {
        Remoting = moverBefore.Remoting,
        Client = member.Client == moverAfter.Client ? moverBefore.Client : member.Client,
        Http = member.Http == moverAfter.Http ? moverBefore.Http : member.Http,
    };

    /// <summary>
    /// Returns an error text if another member uses one of these addresses for any purpose; otherwise null. Empty addresses are not known
    /// yet and are skipped.
    /// </summary>
    private static string? TakenAddress(Configuration now, NodeId name, params string[] addresses)
    {
        var taken =
            from member in now.Members
            where member.Name != name
            from address in addresses
            where address.Length > 0 && (member.Remoting == address || member.Client == address || member.Http == address)
            select $"{member.Name} is at {address} already";
        return taken.FirstOrDefault();
    }

    private static bool HasSameMembers(Configuration now, Configuration seen) =>
        !seen.IsJoint && now.Voters.SequenceEqual(seen.Voters)
        && now.Members.Select(member => member.Id).SequenceEqual(seen.Members.Select(member => member.Id));

    private static List<MemberInfo> MembersOf(Configuration configuration, IReadOnlyList<NodeId> names) =>
        [.. names.Select(name => configuration.Find(name)!)];

    private static (Configuration?, ChangeRefusal?, string) NoSuch(NodeId name) =>
        Refuse(ChangeRefusal.NoSuchMember, $"no member is called {name}");

    private static (Configuration?, ChangeRefusal?, string) Refuse(ChangeRefusal refusal, string text) => (null, refusal, text);
}
