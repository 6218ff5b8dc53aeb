using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>An old file stays while it may be the last copy of its rows, and no longer.</summary>
public sealed class OldLocalFileTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task A_second_context_leaves_the_file_that_a_renamed_one_must_keep()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var renamed = PathOf("Renamed");
        var replaced = PathOf(nameof(OtherDb));
        File.Move(await FillAsync<Old>(), renamed);
        await File.WriteAllTextAsync(replaced, "rows");
        await Cluster.Topics.DeleteAsync(Members.Topic);

        var app = await Club.StartLocalAsync<Old>(services => services.AddLocalTables<OtherDb>());

        await Eventually.HoldsAsync("the other context has caught up", () => !File.Exists(replaced));
        await Log.WaitForAsync($"{renamed} is kept");
        Assert.Contains(renamed, Files);

        await app.Instance.Get<DbProjections<LocalDb<Old>>>().RebuildAsync(Tallying.Name, from: 3);
        await Eventually.HoldsAsync("the old file is deleted", () => !File.Exists(renamed));
    }

    [Fact]
    public async Task An_old_file_that_waits_for_a_failing_projection_is_named()
    {
        using var scope = (await JoinAsync(2)).Enter();
        await FillAsync<Old>();
        await Club.AppendAsync("1", new Paid(1));
        var faulty = await Club.StartLocalAsync<Wide>(new Obstructed { At = 3, Throws = true }.AddTo);
        await faulty.Instance.WaitUntilUnreadyAsync("a bug");
        await StopAllAsync();

        await Club.StartLocalAsync<Old>(new Obstructed { At = 3, Throws = true }.AddTo);

        await Log.WaitForAsync(".2.db is kept with all its data, because 'tallies' fails");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_write_ahead_log_of_an_old_file_is_deleted(bool hasDatabase)
    {
        using var scope = (await JoinAsync(1)).Enter();
        await FillAsync<Old>();
        await File.WriteAllTextAsync($"{PathOf("Renamed")}-wal", "rows");
        if (hasDatabase)
        {
            await File.WriteAllTextAsync(PathOf("Renamed"), "");
        }

        await Club.StartLocalAsync<Old>();

        await Eventually.HoldsAsync("all its files are gone", () => Directory.GetFiles(TablesFolder, "Renamed.*") is []);
    }

    [Fact]
    public async Task The_old_file_stays_while_a_tenant_is_paused()
    {
        await JoinAsync(2);
        await (await StartTenantsAsync<Old>()).WaitUntilReadyAsync();
        await StopAllAsync();
        var old = Assert.Single(Files);
        await Cluster.Spaces.PauseAsync(Club.Space);

        await StartTenantsAsync<Wide>();

        await Log.WaitForAsync($"{old} is kept");
        await Cluster.Spaces.ResumeAsync(Club.Space);
        await Eventually.HoldsAsync("the old file is deleted", () => !Files.Contains(old));
    }

    [Fact]
    public async Task A_tenant_that_is_paused_during_the_fill_does_not_keep_the_instance_unready()
    {
        await JoinAsync(2);
        var app = await StartTenantsAsync<Old>(configure: options => options.AddInterceptors(new HangingCommits()));
        await app.WaitUntilUnreadyAsync("is being filled");

        await Cluster.Spaces.PauseAsync(Club.Space);

        await app.WaitUntilReadyAsync();
    }

    [Fact]
    public async Task The_rows_of_a_space_that_the_pattern_no_longer_names_leave_the_folder()
    {
        const string Person = "c-81f3-ann";
        await JoinAsync(1);
        await Cluster.AppendUncheckedAsync(Members.Topic, Person, null, [new Joined(Person)]);
        await (await StartTenantsAsync<Old>(",default")).WaitUntilReadyAsync();
        await StopAllAsync();
        var old = Assert.Single(Files);
        Assert.True(HasBytesOf(Person));

        await StartTenantsAsync<Old>();

        await Eventually.HoldsAsync("the old file is deleted", () => !Files.Contains(old));
        Assert.False(HasBytesOf(Person));
    }

    private string PathOf(string context) => Path.Combine(TablesFolder, $"{context}.0123456789ABCDEF.1.db");

    private sealed class OtherDb(DbContextOptions<OtherDb> options) : Db<Old>(options);

    private sealed class HangingCommits : DbTransactionInterceptor
    {
        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return result;
        }
    }
}
