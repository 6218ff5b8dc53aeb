using ActorCluster.Backups;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Registers;

/// <summary>Reads all registers for a backup: their names from a majority of the acceptors, and then each one linearizably.</summary>
internal sealed class RegisterExport(RegisterService registers, NodeView view, TimeSpan timeout)
{
    private const int ReadsAtOnce = 32;
    private const int Attempts = 5;

    public static List<SideRecord> RecordsOf(Acceptor acceptor) => WithFloor(
        [
            .. acceptor.States.Where(each => each.State.Exists)
                .Select(each => new SideRecord(SideKind.Register, each.Key, each.State.Version, each.State.Data!.Value)),
        ],
        acceptor.States.Where(each => !each.State.Exists).Select(each => each.State.Version).Append(acceptor.Floor.Version).Max());

    /// <summary>Returns this node's own copies; null if its acceptor does not respond.</summary>
    public Task<List<SideRecord>?> ReadLocalAsync(CancellationToken token) =>
        AskAsync<List<SideRecord>>(new RegisterNews.Export(), timeout, token);

    /// <summary>Returns null if no majority responds.</summary>
    public async Task<List<SideRecord>?> ReadAsync(CancellationToken token)
    {
        if (view.Eras is not [.., var era] || !await registers.MoveAsync() || await ListAsync(era, token) is not { } pages
            || !view.Eras[^1].HasSameVoters(era))
        {
            return null;
        }

        List<SideRecord> records = [];
        foreach (var names in pages.SelectMany(page => page.Keys).Distinct().Order(StringComparer.Ordinal).Chunk(ReadsAtOnce))
        {
            foreach (var (name, read) in names.Zip(await Task.WhenAll(names.Select(name => registers.GetAsync(name, token)))))
            {
                if (read.Failure is not null)
                {
                    return null;
                }

                if (read.Value is { } value)
                {
                    records.Add(new(SideKind.Register, name, read.Version, value));
                }
            }
        }

        return WithFloor(records, pages.Select(page => page.Floor.Version).Append(0).Max());
    }

    private static List<SideRecord> WithFloor(List<SideRecord> records, long version) =>
        version == 0 ? records : [.. records, new(SideKind.RegisterFloor, "", version, default)];

    private async Task<List<KeysListed>?> ListAsync(Era era, CancellationToken token)
    {
        List<KeysListed> all = [];
        HashSet<Voter> listed = [];
        await foreach (var listing in Task.WhenEach(era.Voters.Select(async voter => (voter, await ListAsync(voter, token)))))
        {
            if (await listing is (var voter, { } pages))
            {
                all.AddRange(pages);
                listed.Add(voter);
            }

            if (era.IsQuorum(listed))
            {
                return all;
            }
        }

        return null;
    }

    private async Task<List<KeysListed>?> ListAsync(Voter voter, CancellationToken token)
    {
        List<KeysListed> pages = [];
        var request = new ListKeys(LogIndex.Zero, "");
        for (var failures = 0; failures < Attempts;)
        {
            switch (await AskAsync<ProposerMessage>(new RegisterNews.Listing(voter, request), timeout / Attempts, token))
            {
                case Entered { Eras.Current: null }:
                    return pages;
                case Entered entered:
                    request = request with { Era = entered.Era };
                    break;
                case KeysListed { IsLast: true } page:
                    return [.. pages, page];
                case KeysListed page:
                    pages.Add(page);
                    request = request with { After = page.Keys[^1] };
                    break;
                default:
                    failures++;
                    break;
            }
        }

        return null;
    }

    private async Task<T?> AskAsync<T>(RegisterNews request, TimeSpan within, CancellationToken token)
        where T : class
    {
        try
        {
            return await registers.Actor.Ask<T>(request, within, token);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
