using System.CommandLine;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;
using ActorCluster.Hosting;
using ActorCluster.Server.Cli.Security;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Archive.ArchiveOptions;

namespace ActorCluster.Server.Cli.Archive;

/// <summary><c>actorcluster archive list|verify|standby</c>. These commands only read the archive.</summary>
internal static class ArchiveCommand
{
    private static readonly TimeSpan StandbyPause = TimeSpan.FromSeconds(2);

    public static Command Create() => new("archive", "Restores to any time from the archive, and runs a standby")
    {
        List(), Verify(), ClusterSecurity.AddTo(ArchiveRestoreCommands.Cluster()), ArchiveRestoreCommands.Space(), Standby(),
        ClusterSecurity.AddTo(ArchiveRestoreCommands.Promote()),
        ProductionCommand.Create(),
    };

    private static Command List()
    {
        var since = TimeOption("--since", "List operations from this time on. It reads that log, so it finds all deleted single keys");
        var until = TimeOption("--until", "List operations up to this time");
        var limit = new Option<int>("--limit") { Description = "The most operations of each space", DefaultValueFactory = _ => 20 };
        var command = CommandOf("list", "Shows the times that can be restored, and the destructive operations", since, until, limit);
        return command.Offline(async (parsed, stop) =>
        {
            using var store = parsed.OpenStore();
            var catalog = await parsed.ReadCatalogAsync(store, stop);
            var most = parsed.GetValue(limit);
            var sinceUnixMs = parsed.UnixMsOf(since);
            var untilUnixMs = parsed.UnixMsOf(until) ?? long.MaxValue;
            List<ListedHistory> histories = [];
            var unreadable = catalog.Unreadable.ToDictionary();
            foreach (var history in catalog.Chosen is null ? catalog.All : catalog.Selected)
            {
                try
                {
                    var reader = await catalog.OpenAsync(history, stop);
                    var search = new DeletionSearch(reader, FeatureList.Operations, untilUnixMs, most);
                    var deletions = await search.RunAsync(sinceUnixMs, stop);
                    histories.Add(ListedHistory.Of(reader, catalog.Production, await reader.RangesAsync(stop), deletions));
                }
                catch (Exception cause) when (History.IsUnreadable(cause) && !catalog.Selected.Contains(history))
                {
                    unreadable[history.Cluster] = cause;
                }
            }

            foreach (var (cluster, cause) in unreadable)
            {
                Warn($"cluster {cluster} cannot be read: {cause.Message}");
            }

            return new Printout(new { histories }, histories.SelectMany(history => history.Lines(most)));
        });
    }

    private static Command Verify()
    {
        var latest = new Option<bool>("--latest") { Description = "Check only the two newest bases and the log after them" };
        var command = CommandOf("verify", "Replays the archive in a scratch folder, and checks the state's hash", latest, Scratch);
        return command.Offline((parsed, stop) => parsed.WithScratchAsync(Path.GetTempPath(), async tools =>
        {
            using var store = parsed.OpenStore();
            var catalog = await parsed.ReadCatalogAsync(store, stop);
            await ProductionCommand.WarnOfRivalAsync(catalog, stop);
            if (!catalog.Selected.Any())
            {
                throw new IOException($"production's objects under histories/{catalog.Production.Cluster} are missing");
            }

            List<VerifiedHistory> histories = [];
            List<string> errors = [];
            foreach (var history in catalog.Selected)
            {
                if (await new HistoryStore(store, history).HasExpiredAsync(stop))
                {
                    continue;
                }

                try
                {
                    histories.Add(await Verification.RunAsync(catalog, history, parsed.GetValue(latest) ? 2 : int.MaxValue, tools, stop));
                }
                catch (Exception cause) when (cause is IOException or FormatException)
                {
                    var reason = (cause as UnreachablePointException)?.Reason ?? cause.Message;
                    errors.Add(PlainText.OneLine($"space {history.Space} ({history.Id}): {reason}"));
                }
            }

            var lines = histories.Select(each => $"space {each.Space} ({each.History}) is intact through entry {each.Index}: "
                + $"bases {each.Bases}, replayed entries {each.Entries}, hash {each.Hash}");
            return new Printout(new { histories, errors }, lines) { Errors = errors };
        }));
    }

    private static Command Standby()
    {
        var folder = new Option<DirectoryInfo>("--folder") { Description = "Where the standby keeps its copy", Required = true };
        var command = CommandOf("standby", "Follows the archive with a local copy, until 'archive promote'", folder);
        return command.Running(async (parsed, cancellation) =>
        {
            using var store = parsed.OpenStore();
            using var local = parsed.OpenStore(parsed.GetValue(folder));
            var cluster = await StandbyFolder.ClaimAsync(local, await parsed.ReadCatalogAsync(store, cancellation), cancellation);
            var follower = new StandbyFollower(store, local, cluster, TimeProvider.System, Stdio.Out.WriteLine, Warn);
            await follower.FollowOnceAsync(cancellation);
            while (!follower.IsPromoted)
            {
                await Task.Delay(StandbyPause, TimeProvider.System, cancellation);
                await follower.FollowOnceAsync(cancellation);
            }

            Stdio.Out.WriteLine("A promotion has ended this history, so the standby stops.");
            return ExitCodes.Ok;
        });
    }

    private sealed record ListedRange(long FirstIndex, string From, long LastIndex, string To);

    private sealed record ListedOperation(long Index, string Time, string Operation, long IndexBefore, string TimeBefore);

    private sealed record ListedHistory(
        string Space, string History, string Cluster, string? Role, string? Parent, bool IsSealed, List<ListedRange> Ranges,
        List<ListedOperation> Operations)
    {
        public static ListedHistory Of(HistoryReader reader, Production production, List<RestorableRange> ranges, List<Deletion> deletions)
        {
            var history = reader.Store.History;
            var text = RestorePoint.TimeText;
            return new(
                history.Space,
                history.Id,
                history.Cluster,
                RoleOf(history.Cluster, production),
                history.Ancestors is [.., var parent] ? parent : null,
                reader.End.Kind == LogObjectKind.Seal,
                ranges.ConvertAll<ListedRange>(each => new(each.FirstIndex, text(each.FromUnixMs), each.LastIndex, text(each.ToUnixMs))),
                deletions.ConvertAll<ListedOperation>(
                    each => new(each.Index, text(each.UnixMs), each.Operation, each.Index - 1, text(each.UnixMs - 1))));
        }

        public IEnumerable<string> Lines(int limit)
        {
            var origin = Parent is null ? "" : $", restored from {Parent}";
            var end = IsSealed ? ", ended by a promotion or a restore" : "";
            yield return $"space {Space}: history {History} of cluster {Cluster}{(Role is null ? "" : $" ({Role})")}{origin}{end}";
            var ranges = Ranges.Select((each, number) => $"  {(number == 0 ? "restorable" : "after a gap")} "
                + $"from {each.From} to {each.To} (entries {each.FirstIndex} to {each.LastIndex})");
            var operations = Operations.Select(each =>
                $"  {each.Time}  {each.Operation}; just before it: --index {each.IndexBefore} or --time {each.TimeBefore}");
            foreach (var line in ranges.DefaultIfEmpty("  not restorable: it has no base").Concat(operations))
            {
                yield return line;
            }

            if (Operations.Count >= limit)
            {
                yield return "  there may be more operations: see --until and --limit";
            }
        }

        private static string? RoleOf(string cluster, Production production) => !production.IsKnown ? null
            : production.Cluster == cluster ? "production"
            : production.HasSuperseded(cluster) ? "superseded"
            : "copy";
    }
}
