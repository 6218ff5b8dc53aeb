using System.Text.Json;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Sagas;
using ActorCluster.Server.Nodes;
using ActorCluster.Tls;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Telemetry;

/// <summary>The overview and the metrics name the cause of an incident.</summary>
public sealed class IncidentTests
{
    [Theory]
    [InlineData("127.0.0.1", 1, true, "tls.peers: the certificate of 'CN=n1, O=tests' expires at")]
    [InlineData("127.0.0.1", -1, true, "tls.peers: the certificate of 'CN=n1, O=tests' has expired at")]
    [InlineData("127.0.0.9", 1, true, "is not issued for 127.0.0.1")]
    [InlineData("127.0.0.1", 1, false, "is not trusted by ca-file")]
    public void The_check_says_what_is_wrong_with_a_certificate(string address, int days, bool isTrusted, string concern)
    {
        using TestAuthority authority = new(), other = new();
        var files = authority.Issue("n1", address: address, days: days) with { Authorities = (isTrusted ? authority : other).CaFile };
        var tls = new TlsSettings(Peers: new(files, [])) { WarnBefore = TimeSpan.FromDays(14) };

        var warnings = string.Join('\n', tls.Checks("127.0.0.1").Single().Run(DateTimeOffset.UtcNow).Warnings);

        Assert.Contains(concern, warnings);
        Assert.Equal(!isTrusted, warnings.Contains("not trusted"));
    }

    [Fact]
    public void An_issuer_that_allows_only_servers_is_noticed()
    {
        using var authority = new TestAuthority(TestAuthority.ServerAuth);
        var check = new TlsSettings(Peers: new(authority.Issue("n1"), [])).Checks("127.0.0.1").Single();
        Assert.Contains("serverAuth and clientAuth", Assert.Single(check.Run(DateTimeOffset.UtcNow).Warnings));
    }

    [Fact]
    public async Task Files_that_vanish_under_a_running_node_are_noticed_and_keys_are_not_named_to_strangers()
    {
        using var authority = new TestAuthority();
        var files = authority.Issue("n1");
        await using var node = await ServedNode.AloneAsync(
            $"actorcluster {{ repair.automatic = off, tls {{ warn-before = 1h, peers {{ {authority.Hocon} }} }} }}");
        await Eventually.HoldsAsync("there is no concern", async () => await node.ConcernsAsync() == "");
        var expiry = new DateTimeOffset(files.Read().Own!.TargetCertificate.NotAfter).ToUnixTimeSeconds();
        Assert.Contains($$"""tls_expiry_timestamp_seconds{node="n1",section="peers"} {{expiry}}""", await node.GetAsync("/metrics"));

        File.Delete(files.Key!);
        Directory.Delete(Path.Combine(node.Node.Settings.DataDirectory, "journal"), recursive: true);

        await node.ShowsAsync("n1.key cannot be read");
        await node.ShowsAsync("the journal is gone");
        await node.ShowsAsync("is missing, and is not repaired yet");
        Assert.Contains("""actorcluster_warnings{node="n1"} 3""", await node.GetAsync("/metrics"));

        // This route needs no login, so it must not name files or certificates once logins are on.
        Assert.Contains("n1.key", await node.PostAsync("/v3/maintenance/status", "{}"));
        await node.Node.EnableAuthAsync();
        var status = await node.PostAsync("/v3/maintenance/status", "{}");
        Assert.DoesNotMatch(@"n1\.key|CN=", status);
        Assert.Contains("tls.peers: a certificate expires soon or cannot be used", status);
        Assert.Contains("the journal is gone", status);
    }

    [Fact]
    public async Task A_step_that_keeps_failing_is_shown_until_it_succeeds()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.sagas.backoff { min = 1ms, max = 1ms }");
        TaskCompletionSource fourth = new(TaskCreationOptions.RunContinuationsAsynchronously), back = new();
        var calls = 0;
        node.Node.Sagas.Registry.Register(SagaDefinition.Named("order").Step("pay", async (_, _) =>
        {
            if (++calls <= 3)
            {
                throw new IOException("the bank is down");
            }

            fourth.TrySetResult();
            await back.Task;
            return "1";
        }));
        await node.Node.Sagas.StartAsync("a", "order", "{}");
        await fourth.Task.WaitAsync(ServedNode.Patience);

        await Eventually.HoldsAsync("the step is shown", async () =>
            await node.ConcernsAsync() == "step pay of saga order has failed 3 times in a row: the bank is down");
        Assert.Contains("""saga_step_failures{node="n1",definition="order",step="pay"} 3""", await node.GetAsync("/metrics"));
        back.SetResult();
        await Eventually.HoldsAsync("no concern", async () => await node.ConcernsAsync() == "");
    }

    [Fact]
    public async Task Skipped_events_are_not_counted_as_zero_before_the_tables_are_read()
    {
        await using var node = await ServedNode.AloneAsync($$"""
            actorcluster.read-model-store { database = postgresql, connection-string = "Host=127.0.0.1;Port={{FreePorts.Take(1)[0]}}" }
            actorcluster.read-models.m { topic = t, table = m, key = id, columns.id { path = "$.id", type = TEXT } }
            """);

        var metrics = await node.GetAsync("/metrics");

        Assert.Contains("read_model_state{", metrics);
        Assert.DoesNotContain("read_model_skipped{", metrics);
    }

    [Fact]
    public async Task Dead_letters_the_quota_the_disk_the_release_and_a_paused_or_skipping_read_model_are_shown()
    {
        await using var node = await ServedNode.AloneAsync("""
            actorcluster.keys.quota-bytes = 5000000
            actorcluster.read-models.m { topic = t, table = m, key = id, columns.id { path = "$.id", type = TEXT } }
            """);
        await node.GetAsync("/v1/query?sql=select+id+from+m");
        await node.PostAsync("/v1/read-models/m/pause");
        await node.PostAsync("/v1/topics/t/events", """{"data": 1}""");
        var received = JsonElement.Parse(await node.PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m"}"""));
        await node.PostAsync(
            "/v1/topics/t/groups/g/dead-letter", $$"""{"member":"m","generation":{{received.GetProperty("generation")}},"offsets":[1]}""");

        await node.ShowsAsync("read model m is paused");
        var metrics = await node.GetAsync("/metrics");
        Assert.Contains("""consumer_group_dead_letters{node="n1",topic="t",group="g"} 1""", metrics);
        Assert.Contains("""keys_quota_bytes{node="n1"} 5000000""", metrics);
        Assert.Matches("""disk_free_bytes\{node="n1"\} [1-9]""", metrics);
        var status = JsonElement.Parse((await node.RunAsync("status", "--output", "json")).Output);
        Assert.Contains($$"""build_info{node="n1",release="{{status.GetProperty("members")[0].GetProperty("release")}}"} 1""", metrics);

        Assert.DoesNotContain("skipped", await node.ConcernsAsync());
        await node.PostAsync("/v1/read-models/m/resume");
        await node.ShowsAsync("read model m has skipped 1 event");
    }
}
