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
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private NodeId Self => parts.Settings.Name;

    /// <summary>Fills a new copy from all members that answer, which must be a majority. It tries until that succeeds.</summary>
    public async Task FillAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (parts.KnowsPlace)
            {
                // A founder has counted for every majority so far, so it need not wait for members beyond one.
                var sources = await FindAsync(found => parts.IsFounder && parts.IsMajorityWith(found), cancellation);
                parts.IsStalled = !parts.IsMajorityWith(sources)
                    || await FirstFailureAsync(sources, source => CopyAsync(source, Self, cancellation)) is not null;
                if (!parts.IsStalled)
                {
                    using var file = new SharedFile(parts.File);
                    file.MarkFilled();
                    return;
                }
            }

            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Before a member is removed, all others that answer get all that any of them or that member has.</summary>
    /// <returns>Why that has failed; null if the member may go.</returns>
    public async Task<string?> HandOverAsync(NodeId leaving)
    {
        // Members that use shared data say so every few seconds, and then a founder has a file too.
        if (parts.HasFailed || !SharedStore.IsUsedBy(system) || (parts.IsFounder && !File.Exists(parts.File)))
        {
            return null;
        }

        var others = await FindAsync(_ => false, CancellationToken.None);
        var failed = await FirstFailureAsync(others, source => CopyAsync(source, Self, CancellationToken.None))
            ?? await FirstFailureAsync(others.Except([leaving]), target => CopyAsync(Self, target, CancellationToken.None));
        return failed is null
            ? null
            : $"shared data could not be copied between {Self} and {failed}: nothing was changed; see their logs, and repeat it";
    }

    private static async Task<NodeId?> FirstFailureAsync(IEnumerable<NodeId> members, Func<NodeId, Task<bool>> succeeds)
    {
        foreach (var member in members)
        {
            if (!await succeeds(member))
            {
                return member;
            }
        }

        return null;
    }

    /// <summary>The other members that answer.</summary>
    private async Task<List<NodeId>> FindAsync(Func<List<NodeId>, bool> isEnough, CancellationToken cancellation)
    {
        List<NodeId> found = [];
        await using var answers = Task.WhenEach(parts.Members.Select(member => member.Name).Except([Self]).Select(ProbeAsync))
            .GetAsyncEnumerator(cancellation);
        while (!isEnough(found) && await answers.MoveNextAsync())
        {
            if (await answers.Current is { } member)
            {
                found.Add(member);
            }
        }

        return found;

        async Task<NodeId?> ProbeAsync(NodeId member)
        {
            foreach (var within in FoundWithin)
            {
                if (await AskAsync(member, new SharedFetch(""), within, cancellation) is SharedPage)
                {
                    return member;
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
