using System.Data.Common;
using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A local file's tenants fail or vanish.</summary>
public sealed class LocalTenantFaultTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task A_tenant_whose_table_fails_does_not_keep_the_instance_unready()
    {
        var space = $"{(await JoinAsync(1)).Space}-b";
        await Cluster.Spaces.CreateAsync(space);
        var tenant = Cluster.InSpace(space);
        await tenant.Topics.UpdateAsync(Members.Topic, new() { MaxEvents = 100 });
        await tenant.Topics.PublishAllAsync([new(Members.Topic, [NewEvent.For("a", new Joined("a"))]) { IsUnchecked = true }]);

        var app = await StartTenantsAsync<Old>();

        await app.WaitUntilReadyAsync();
        await Log.WaitForAsync("cannot have retention");
    }

    [Fact]
    [Long]
    public async Task The_rows_of_a_missing_space_stay_until_the_default_space_is_resumed()
    {
        const string Person = "c-81f3-ann";
        await JoinAsync(0);
        using (Club.Enter())
        {
            await Club.AppendAsync(Person, new Joined(Person));
        }

        await (await StartTenantsAsync<Old>()).WaitUntilReadyAsync();
        await StopAllAsync();
        await Cluster.Spaces.DeleteAsync(Club.Space);
        await Cluster.Spaces.PauseAsync("default");
        try
        {
            var searches = new SearchesForSpaces();
            await StartTenantsAsync<Old>(configure: options => options.AddInterceptors(searches));

            await Eventually.HoldsAsync("one search has ended", () => searches.Count >= 2);
            Assert.True(HasBytesOf(Person));
        }
        finally
        {
            await Cluster.Spaces.ResumeAsync("default");
        }

        await Eventually.HoldsAsync("the bytes are gone", () => !HasBytesOf(Person));
    }

    private sealed class SearchesForSpaces : DbCommandInterceptor
    {
        public int Count { get; private set; }

        public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
            CancellationToken cancellationToken = default)
        {
            Count += command.CommandText.Contains("\"Identity\" <>", StringComparison.Ordinal) ? 1 : 0;
            return new(result);
        }
    }
}
