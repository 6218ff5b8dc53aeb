using ActorCluster.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class RestartedNodeTests
{
    [Fact, Long]
    public async Task A_node_without_a_majority_is_open_only_if_its_log_knows_no_users()
    {
        var members = ServedNode.Member("n1") + ServedNode.Member("n2");
        await using var first = new ServedNode("n1", members);
        await using var second = new ServedNode("n2", members);

        await StartBothAsync();
        await RestartAloneAsync();
        Assert.Null(await LocalReadAsync(first, user: null));
        await first.StopAsync();

        await StartBothAsync();
        await first.Node.EnableAuthAsync();
        await second.StopAsync();
        Assert.Null(await LocalReadAsync(first, "root"));
        Assert.Equal(ErrorCodes.Unauthenticated, await LocalReadAsync(first, user: null));

        await RestartAloneAsync();
        Assert.Null(await LocalReadAsync(first, "root"));
        Assert.Equal(ErrorCodes.Unauthenticated, await LocalReadAsync(first, user: null));

        await first.StopAsync();
        File.Delete(Path.Combine(first.Folder, "n1", "applied"));
        await RestartAloneAsync();
        Assert.False(first.Node.Replica.View.Auth.Current.State.IsEnabled);
        Assert.Equal(ErrorCodes.Unavailable, await LocalReadAsync(first, user: null));
        for (var i = 0; i < first.Node.Settings.Breakers.Default.MaxFailures; i++)
        {
            await Assert.ThrowsAsync<IOException>(
                () => first.Node.Breakers.CallAsync<int>("b", _ => throw new IOException("private"), default));
        }

        await Eventually.HoldsAsync("it opens", () => first.Node.Replica.Status().Warnings.Any(warning => warning.Contains("b is open")));
        Assert.DoesNotContain(first.Node.Replica.Status().Warnings, warning => warning.Contains("private"));

        async Task StartBothAsync()
        {
            await Task.WhenAll(first.StartAsync(), second.StartAsync());
            await Task.WhenAll(first.Node.WhenServing, second.Node.WhenServing).WaitAsync(ServedNode.Patience);
        }

        async Task RestartAloneAsync()
        {
            await Task.WhenAll(first.StopAsync(), second.StopAsync());
            await first.StartAsync("actorcluster.requests.timeout = 2s");
            await first.Node.Replica.View.Auth.WhenRecovered.WaitAsync(ServedNode.Patience);
        }
    }

    [Fact]
    public async Task A_node_without_a_majority_shows_its_status_to_a_user_that_its_snapshot_knows()
    {
        var members = ServedNode.Member("n1") + ServedNode.Member("n2");
        await using var first = new ServedNode("n1", members);
        await using var second = new ServedNode("n2", members);
        await Task.WhenAll(first.StartAsync("actorcluster.snapshot.entries = 100"), second.StartAsync());
        await first.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await first.Node.EnableAuthAsync();
        await Eventually.HoldsAsync("it has a snapshot", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => first.Node.Keys.PutAsync("k", "v")));
            return first.Node.Replica.Status().Snapshot.Value > 0;
        });
        await first.Node.AddUserAsync("later");
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        File.Delete(Path.Combine(first.Folder, "n1", "applied"));

        await first.StartAsync();

        await Eventually.HoldsAsync("it knows of logins", () => first.Node.Replica.View.Auth.Current.State.IsEnabled);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var login = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"root:{TestUsers.Password}"));
        http.DefaultRequestHeaders.Authorization = new("Basic", login);
        Assert.Contains("n1", await http.GetStringAsync($"http://{first.Http}/status"));
    }

    /// <returns>The code with which reads over gRPC and HTTP fail; null if they work.</returns>
    private static async Task<string?> LocalReadAsync(ServedNode node, string? user)
    {
        using var client = TestUsers.ClientOf(node.Client, user);
        var failures = await Task.WhenAll(
            Record.ExceptionAsync(() => client.Keys.GetAsync("k", ReadLevel.Local)),
            Record.ExceptionAsync(() => client.Shared.Counter("c").GetAsync()));
        return Assert.Single(failures.Select(failure => ((ActorClusterException?)failure)?.Code).Distinct());
    }
}
