using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>
/// Mixes writes with deployments, rollbacks, bad streams, erasures, restores, emptied tables and kills. The seed chooses the steps; their
/// timing against the table's work is the computer's. Local files also get changed models, damage and erasures while no instance runs.
/// <see cref="SimulatedTable"/> does the same to the pure rules, with no timing at all.
/// </summary>
public sealed class SeededTableTests(SharedNode node) : DatabaseTest(node)
{
    private const int Steps = 80;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 24).Select(key => $"{key}")];

    private readonly List<string> _transcript = [];
    private Members _members = null!;
    private Random _random = null!;
    private App _app = null!;
    private Killer _killer = null!;
    private Build _build;
    private bool _isLocal;
    private byte[]? _backup;

    [Theory]
    [Long]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Every_row_equals_its_fold_whenever_a_wait_returns(int seed) => RunAsync(seed);

    [Theory]
    [Long]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_row_of_a_local_file_equals_its_fold_whenever_a_wait_returns(int seed)
    {
        _isLocal = true;
        await RunAsync(seed);
        Assert.Single(Directory.GetFiles(TablesFolder, "*.db"));
    }

    [Fact]
    public void No_wait_of_the_pure_machine_returns_with_wrong_rows_and_its_table_comes_to_rest() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(4, 100)), seed => Assert.Null(new SimulatedTable(seed, PlantedBug.None).Run()));

    [Theory]
    [InlineData(PlantedBug.SampleOnlyRows, "wrong rows")]
    [InlineData(PlantedBug.AcceptLowerVersion, "wrong rows")]
    [InlineData(PlantedBug.TrustEmptiedTable, "wrong rows")]
    [InlineData(PlantedBug.YieldToFailingVersion, "to rest")]
    public void The_simulation_finds_a_planted_bug(PlantedBug bug, string violation) => Assert.Contains(
        violation, Enumerable.Range(1, 100).Select(seed => new SimulatedTable(seed, bug).Run()).FirstOrDefault(found => found is not null));

    private async Task RunAsync(int seed)
    {
        _random = new(seed);
        _members = await CreateAsync(this, Cluster, Topic);
        using var scope = _members.Enter();
        await _members.JoinAsync(Keys.Length, new Paid(1));
        await DeployAsync();
        for (var step = 0; step < Steps; step++)
        {
            var (name, run) = NextStep();
            _transcript.Add(name);
            await run();
        }

        _transcript.Add("fix");
        await EraseBadStreamsAsync();
        await Eventually.HoldsAsync($"seed {seed} ends without parked streams", VerifyAsync);
        await Eventually.HoldsAsync($"seed {seed} ends healthy", _app.IsHealthyAsync);
    }

    private (string Name, Func<Task> Run) NextStep()
    {
        var key = Keys[_random.Next(Keys.Length)];
        var email = $"{_random.Next(4 * Keys.Length)}";
        return _random.Next(100) switch
        {
            < 25 => ($"pay {key}", () => _members.AppendAsync(key, new Paid(1))),
            < 40 => ($"move {key} to {email}", () => _members.AppendAsync(key, new Moved(email))),
            < 44 => ($"reward {key}", () => _members.AppendAsync(key, new Rewarded())),
            < 46 => ($"junk in {key}", () => _members.AppendAsync(key, NewEvent.Of("Junk", key, new { }))),
            < 52 => ($"erase {key}", () => _members.EraseAsync(key)),
            < 58 => ("fix", EraseBadStreamsAsync),
            < 64 => ("switch the build", SwitchBuildAsync),
            < 70 => ("kill", () => KillAsync(key)),
            < 74 => ("backup", BackUpAsync),
            < 78 => ("restore", RestoreAsync),
            < 81 when _isLocal => ("damage", DamageAsync),
            < 81 => ("empty", () => _app.ExecuteAsync("""DELETE FROM "Members" """)),
            < 83 => ("rebuild", () => _app.RebuildAsync()),
            < 86 when _isLocal => ($"erase {key} while down", () => EraseWhileDownAsync(key)),
            < 89 when _isLocal => ("kill a fill", KillFillAsync),
            _ => ("verify", VerifyAsync),
        };
    }

    private async Task DeployAsync(Killer? killer = null)
    {
        await StopAllAsync();
        _killer = killer ?? new();
        _app = await (_build switch
        {
            Build.Old => StartBuildAsync<Old>(),
            Build.New => StartBuildAsync<New>(),
            _ => StartBuildAsync<Wide>(),
        });
    }

    private Task<App> StartBuildAsync<T>()
        where T : class, IMember
    {
        return _isLocal
            ? _members.StartLocalAsync<T>(services => services.ConfigureDbContext<LocalDb<T>>(AddKiller))
            : _members.StartAsync<T>(AddKiller);

        void AddKiller(DbContextOptionsBuilder options) => options.AddInterceptors(_killer);
    }

    /// <summary>Only a local file follows a changed model without a migration.</summary>
    private Task SwitchBuildAsync()
    {
        var count = _isLocal ? 3 : 2;
        var distance = _isLocal ? _random.Next(1, count) : 1;
        _build = (Build)(((int)_build + distance) % count);
        return DeployAsync();
    }

    /// <summary>Cuts each file off at some page, or overwrites one.</summary>
    private async Task DamageAsync()
    {
        const int PageBytes = 4096;
        await StopAllAsync();
        foreach (var path in Directory.GetFiles(TablesFolder, "*.db").Order(StringComparer.Ordinal))
        {
            await using var file = File.OpenWrite(path);
            file.Position = PageBytes * (long)(_random.NextDouble() * file.Length / PageBytes);
            if (_random.Next(2) == 0)
            {
                file.SetLength(file.Position);
            }
            else
            {
                await file.WriteAsync(Enumerable.Repeat((byte)0xAB, PageBytes).ToArray());
            }
        }

        await DeployAsync();
    }

    private async Task EraseWhileDownAsync(string key)
    {
        await StopAllAsync();
        await _members.EraseAsync(key);
        await DeployAsync();
    }

    private async Task KillFillAsync()
    {
        await StopAllAsync();
        Array.ForEach(Directory.GetFiles(TablesFolder, "*.db"), File.Delete);
        var killer = new Killer();
        killer.Arm(commits: _random.Next(2) == 0, survives: _random.Next(6));
        await DeployAsync(killer);
        await killer.Died.Task.WaitAsync(LocalCluster.Patience);
        await DeployAsync();
    }

    /// <summary>The instance dies just before or just after its next commit.</summary>
    private async Task KillAsync(string key)
    {
        _killer.Arm(commits: _random.Next(2) == 0);
        await _members.AppendAsync(key, new Paid(1));
        await _killer.Died.Task.WaitAsync(LocalCluster.Patience);
        await DeployAsync();
    }

    private async Task BackUpAsync()
    {
        using var backup = new MemoryStream();
        await Cluster.Backups.SaveAsync(backup);
        _backup = backup.ToArray();
    }

    private Task RestoreAsync() => _backup is null
        ? BackUpAsync()
        : Cluster.Spaces.RestoreAsync(_members.Space, new MemoryStream(_backup), new() { Replace = true, Paused = false });

    private async Task<(Dictionary<string, IMember> Folds, List<string> Unloadable)> FoldAllAsync()
    {
        Dictionary<string, IMember> folds = [];
        List<string> unloadable = [];
        foreach (var key in Keys)
        {
            try
            {
                if (await _app.FoldAsync(key) is { } fold)
                {
                    folds[key] = fold;
                }
            }
            catch (InvalidOperationException)
            {
                unloadable.Add(key);
            }
        }

        return (folds, unloadable);
    }

    private async Task EraseBadStreamsAsync()
    {
        var (folds, unloadable) = await FoldAllAsync();
        foreach (var key in folds.GroupBy(each => each.Value.Email, each => each.Key).SelectMany(keys => keys.Skip(1)).Concat(unloadable))
        {
            await _members.EraseAsync(key);
            await _members.AppendAsync(key, new Joined($"again {key}"));
        }
    }

    /// <returns>Whether no stream is parked.</returns>
    private async Task<bool> VerifyAsync()
    {
        var refusal = await Record.ExceptionAsync(() => _app.WaitAsync());
        var story = $"after: {string.Join(", ", _transcript)}";
        Assert.True(refusal is null or ActorClusterException { Code: ErrorCodes.Conflict }, $"{refusal} {story}");

        // A retry can only lower this number, because nothing is written meanwhile.
        var parked = refusal is null ? 0 : (await _app.MarkerAsync("#parked")).Position;
        var (folds, unloadable) = await FoldAllAsync();
        var rows = (await _app.ReadAsync()).ToDictionary(row => row.Id);
        var wrong = Keys.Where(key => unloadable.Contains(key) || !Equals(rows.GetValueOrDefault(key), folds.GetValueOrDefault(key)))
            .ToList();
        Assert.True(wrong.Count <= parked, $"{parked} streams are parked, but rows {string.Join(", ", wrong)} are wrong {story}");
        if (_isLocal)
        {
            Assert.True((await _app.TalliesAsync()).SequenceEqual(await _members.TalliesAsync()), $"the projection is wrong {story}");
        }

        return refusal is null;
    }

    private enum Build
    {
        Old,
        New,
        Wide,
    }

    /// <summary>A dead instance commits nothing more, and does not learn the outcome of its last transaction.</summary>
    private sealed class Killer : DbTransactionInterceptor
    {
        private volatile bool _isArmed;
        private volatile bool _commits;
        private int _survives;

        public TaskCompletionSource Died { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <param name="commits">Whether the last transaction commits.</param>
        /// <param name="survives">How many transactions pass before it.</param>
        public void Arm(bool commits, int survives = 0)
        {
            _survives = survives;
            _commits = commits;
            _isArmed = true;
        }

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            if (_isArmed && Interlocked.Decrement(ref _survives) < 0)
            {
                await (_commits ? transaction.CommitAsync(cancellationToken) : Task.CompletedTask);
                Died.TrySetResult();
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return result;
        }
    }
}
