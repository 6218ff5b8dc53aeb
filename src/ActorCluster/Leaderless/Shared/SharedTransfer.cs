using ActorCluster.Client.Values;
using ActorCluster.Core;
using Akka.Actor;

namespace ActorCluster.Shared;

/// <summary>
/// Copies all shared data between members when the members change. Gossip needs minutes for that, and meanwhile a majority of new
/// members would miss writes, or a removal would take the only copy. Safe for use by many threads at once.
/// </summary>
internal sealed class SharedTransfer(SharedParts parts, ActorSystem system)
{
    /// <summary>A member that answers neither question in time counts as away. The first can be lost while a connection opens.</summary>
    private static readonly TimeSpan[] FoundWithin = [TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1.5)];
    private static readonly TimeSpan PageWithin = TimeSpan.FromSeconds(10);
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(50, 3000);

    private NodeId Self => parts.Settings.Name;

    /// <summary>Fills a new copy from all members that answer. It tries until they are enough.</summary>
    public async Task FillAsync(CancellationToken cancellation)
    {
        Dictionary<NodeId, SharedCopy> sources = [];
        for (var attempt = 1; ; attempt++)
        {
            if (parts is { KnowsMembers: true, IsOutside: false })
            {
                var found = await FindAsync(cancellation);
                if (parts.WasGreeted || found.Values.Any(copy => copy is { Exists: true, Counts: true }))
                {
                    parts.WasGreeted = true;
                    using var file = new SharedFile(parts.File);
                    file.MarkGreeted();
                }

                foreach (var (member, copy) in found.Where(each => !sources.TryGetValue(each.Key, out var known) || known != each.Value))
                {
                    if (!copy.Exists || await CopyAsync(member, Self, cancellation))
                    {
                        sources[member] = copy;
                    }
                }

                if (AreEnough(sources))
                {
                    using var file = new SharedFile(parts.File);
                    file.MarkFilled();
                    return;
                }

                parts.IsStalled = true;
            }

            await Task.Delay(Pauses.After(attempt), cancellation);
        }
    }

    /// <summary>Before a member is removed, the others that answer get all that any of them or that member has.</summary>
    /// <returns>Why the member must stay for now; null if it may go.</returns>
    public async Task<string?> SpreadFromAsync(NodeId leaving)
    {
        // Members that use shared data say so every few seconds, and then a founder has a file too.
        if (parts.IsFounder && !parts.IsMissing && !File.Exists(parts.File))
        {
            return null;
        }

        var found = await FindAsync(CancellationToken.None);
        List<NodeId> sources = [.. found.Where(each => each.Value.Exists).Select(each => each.Key)];
        if (parts.HasFailed || !SharedStore.IsUsedBy(system))
        {
            return sources.Count == 0 ? null : $"{Self} cannot use shared data, and so not pass them on: ask another member";
        }

        if (sources.Count == 0 && !File.Exists(parts.File))
        {
            return null;
        }

        var unread = await FailuresAsync(sources, source => CopyAsync(source, Self, CancellationToken.None));
        if (unread.Contains(leaving))
        {
            return $"the shared data of {leaving} could not be copied to {Self}: see their logs, or ask another member";
        }

        List<NodeId> targets = [.. found.Keys.Except([leaving])];
        var unwritten = await FailuresAsync(targets, target => CopyAsync(Self, target, CancellationToken.None));
        if (unread.Union(unwritten).ToList() is [_, ..] failed && !parts.IsMajorityWith([.. found.Keys.Except(failed)]))
        {
            return $"shared data could not be copied between {Self} and {string.Join(", ", failed)}: see their logs";
        }

        var isAlone = Self == leaving && targets.Count == unwritten.Count && parts.Members.Count > 1;
        return isAlone || (!parts.Counts && !parts.IsMajorityWith(found.Keys))
            ? $"too few members answer {Self} about shared data: repeat it once a majority runs this release, or ask another member"
            : null;
    }

    /// <summary>Merges the data of all members that answer into this node's copy, and returns whether they are a majority.</summary>
    public async Task<bool> GatherAsync(CancellationToken cancellation)
    {
        if (!SharedStore.IsUsedBy(system))
        {
            return true;
        }

        var found = await FindAsync(cancellation);
        List<NodeId> sources = [.. found.Where(each => each.Value.Exists).Select(each => each.Key)];
        var unread = await FailuresAsync(sources, source => CopyAsync(source, Self, cancellation));
        return parts.IsMajorityWith([.. found.Keys.Except(unread)]);
    }

    private static async Task<List<NodeId>> FailuresAsync(List<NodeId> members, Func<NodeId, Task<bool>> succeeds)
    {
        List<NodeId> failed = [];
        foreach (var member in members)
        {
            if (!await succeeds(member))
            {
                failed.Add(member);
            }
        }

        return failed;
    }

    /// <summary>New members can be a majority. If they have heard of a copy that counts, they must not only fill each other.</summary>
    private bool AreEnough(Dictionary<NodeId, SharedCopy> sources) =>
        parts.IsMajorityWith(sources.Keys) && !(parts.WasDamaged && MayLackWrites(sources))
        && (parts.IsFounder || !parts.WasGreeted || sources.Values.Any(copy => copy.Counts)
            || parts.Members.All(member => member.Name == Self || sources.ContainsKey(member.Name)));

    /// <summary>Whether the discarded copy and members that were not copied from may have been the majority of a write.</summary>
    private bool MayLackWrites(Dictionary<NodeId, SharedCopy> sources) => parts.IsMajorityWith(
        [.. parts.Members.Select(member => member.Name).Where(name => name != Self && sources.GetValueOrDefault(name)?.Counts != true)]);

    /// <summary>The other members that answer.</summary>
    private async Task<Dictionary<NodeId, SharedCopy>> FindAsync(CancellationToken cancellation)
    {
        var probes = parts.Members.Select(member => member.Name).Except([Self]).ToDictionary(member => member, ProbeAsync);
        await Task.WhenAll(probes.Values);
        return probes.Where(probe => probe.Value.Result is not null).ToDictionary(probe => probe.Key, probe => probe.Value.Result!);

        async Task<SharedCopy?> ProbeAsync(NodeId member)
        {
            foreach (var within in FoundWithin)
            {
                if (await AskAsync(member, new SharedProbe(), within, cancellation) is SharedCopy copy)
                {
                    return copy;
                }
            }

            return null;
        }
    }

    private async Task<bool> CopyAsync(NodeId from, NodeId to, CancellationToken cancellation)
    {
        var after = "";
        while (await AskAsync(from, new SharedFetch(after), PageWithin, cancellation) is SharedPage page)
        {
            if (page.Rows.Count == 0)
            {
                return true;
            }

            if (await AskAsync(to, page, PageWithin, cancellation) is not SharedCopied { IsDone: true })
            {
                return false;
            }

            after = page.Rows[^1].Key;
        }

        return false;
    }

    /// <returns>Null without an answer in time.</returns>
    private async Task<object?> AskAsync(NodeId member, ISharedWire question, TimeSpan within, CancellationToken cancellation)
    {
        var remoting = parts.Members.FirstOrDefault(each => each.Name == member).Remoting;
        if ((member == Self ? SharedGate.Path : remoting is { } place ? SharedGate.PathAt(system, place) : null) is not { } path)
        {
            return null;
        }

        try
        {
            return await system.ActorSelection(path).Ask<object>(question, within, cancellation);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
