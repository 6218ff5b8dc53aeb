using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Telemetry;

/// <summary>What nodes show of themselves to those who watch them.</summary>
public sealed partial class NodeMetricsSpec
{
    private const string Settings =
        """
        read-models.orders {
          topic = "orders", table = "orders", key = "id"
          columns.id { path = "$.id", type = "TEXT" }
        }
        breakers.default.max-failures = 1
        """;

    /// <summary>Unlike those of other tests in this process.</summary>
    private static readonly NodeId[] Names = [new("m1"), new("m2"), new("m3")];

    private static readonly SagaDefinition Order = SagaDefinition.Named("order")
        .Step("reserve", (_, _) => Task.FromResult("1"), (_, _) => throw new SagaStepFailedException("no way back"))
        .Step("pay", (_, _) => throw new SagaStepFailedException("no money"));

    [Fact]
    public async Task Leaders_and_lags_of_followers_are_shown_as_nodes_stop_and_come_back()
    {
        await using var cluster = await StartAsync();
        var leader = await cluster.LeaderAsync();
        var (stopped, left) = (cluster.Nodes.First(node => node != leader), cluster.Nodes.Last(node => node != leader));
        string lag = Series(leader, "raft_follower_lag", $"follower=\"{stopped.Name}\""), otherLag = Series(leader, "raft_follower_lag", $"follower=\"{left.Name}\"");
        string hasLeader = Series(left, "raft_has_leader"), changes = Series(left, "raft_leader_changes_total"), term = Series(left, "raft_term");

        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(1, Read(node)[Series(node, "raft_has_leader")]);
            Assert.Equal(node == leader ? 1 : 0, Read(node)[Series(node, "raft_is_leader")]);
            Assert.Equal(node == leader ? 2 : 0, Read(node).Of("actorcluster_raft_follower_lag").Count);
        }

        await Eventually.HoldsAsync("no lag", () => Read(leader)[lag] == 0);
        await cluster.KillAsync(stopped);
        await PublishAsync(leader, "a", 1);
        await PublishAsync(leader, "a", 1);
        await PublishAsync(leader, "a", 1);
        Assert.True(Read(leader)[lag] >= 3);
        await Eventually.HoldsAsync("no lag", () => Read(leader)[otherLag] == 0);

        var before = Read(left);
        Assert.Equal(1, before[hasLeader]);
        await cluster.KillAsync(leader);
        await Eventually.HoldsAsync("no leader", () => Read(left)[hasLeader] == 0);
        Assert.Equal(before[changes], Read(left)[changes]);
        await cluster.StartNodesAsync([stopped.Name]);
        await Eventually.HoldsAsync("a leader", () => Read(left)[hasLeader] == 1);
        Assert.Equal(before[changes] + 1, Read(left)[changes]);
        Assert.True(Read(left)[term] > before[term]);
    }

    [Fact]
    public async Task The_lag_of_a_dead_leader_is_not_the_whole_log()
    {
        await using var cluster = await StartAsync();
        var dead = await cluster.LeaderAsync();
        await Task.WhenAll(Enumerable.Range(0, 50).Select(key => dead.Keys.PutAsync($"{key}", "")));
        await cluster.KillAsync(dead);

        var next = await Eventually.GetAsync(
            "another leads", () => Task.FromResult(cluster.Nodes.FirstOrDefault(node => node.Replica.View.Member.LeaderRules is not null)));
        Assert.InRange(Read(next)[Series(next, "raft_follower_lag", $"follower=\"{dead.Name}\"")]!.Value, 0, 10);
    }

    [Fact]
    public async Task Work_is_shown_with_the_declared_labels_and_the_alerts_use_existing_metrics()
    {
        await using var cluster = await StartAsync();
        var node = await cluster.LeaderAsync();
        await using var listener = await ClientListener.StartAsync(node);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        // In a new cluster, the gauge also counts the command with which FormatGate records the log format.
        await Eventually.HoldsAsync("no command is in flight", async () => (await ScrapeAsync())[Series(node, "commands_waiting")] == 0);
        var before = await ScrapeAsync();

        await PublishAsync(node, "orders", 3);
        await node.Topics.FetchAsync("orders", "billing", "a", 2, LocalCluster.Patience);
        string group = Series(node, "consumer_group_lag", "topic=\"orders\",group=\"billing\""), model = Series(node, "read_model_lag", "read_model=\"orders\",topic=\"orders\"");
        await Eventually.HoldsAsync("both lags", async () => await ScrapeAsync() is var now && now[group] == 3 && now[model] == 0);
        await node.Topics.AcknowledgeAsync("orders", "billing", "a", new Offset(2));
        await node.Sagas.StartAsync("o-1", "order", "{}");
        string stuck = Series(node, "sagas", "status=\"stuck\""), running = Series(node, "sagas", "status=\"running\"");
        await Eventually.HoldsAsync("the saga is stuck", async () => (await ScrapeAsync())[stuck] == 1);
        await Assert.ThrowsAsync<IOException>(() => node.Breakers.CallAsync<int>("bank \"b\"", _ => throw new IOException("down"), CancellationToken.None));
        using var wrong = await http.GetAsync($"http://{node.Settings.Self.Http}/v1/sagas/none");
        using var right = await http.GetAsync($"http://{node.Settings.Self.Http}/v1/topics");
        using var call = await http.SendAsync(Call($"http://{node.Settings.Self.Client}/etcdserverpb.Maintenance/Status"));
        using var unknown = await http.SendAsync(Call($"http://{node.Settings.Self.Client}/etcdserverpb.Maintenance/Downgrade"));

        var after = await ScrapeAsync();
        Assert.Equal(1, after[group]);
        Assert.Equal((0, 1), (after[running], after[stuck]));
        Assert.Equal(1, after[Series(node, "breaker_state", "breaker=\"bank \\\"b\\\"\",state=\"open\"")]);
        Assert.Equal(0, after[Series(node, "breaker_state", "breaker=\"bank \\\"b\\\"\",state=\"closed\"")]);
        Assert.Equal(1, after[Series(node, "breaker_calls_total", "breaker=\"bank \\\"b\\\"\",outcome=\"failed\"")]);
        foreach (var request in new[] { "grpc\",outcome=\"ok", "grpc\",outcome=\"refused", "http\",outcome=\"ok", "http\",outcome=\"refused" })
        {
            var count = Series(node, "request_duration_seconds_count", $"interface=\"{request}\"");
            Assert.Equal((count, 0, 1), (count, before[count], after[count]));
        }

        foreach (var grows in new[] { "raft_last_index", "raft_committed_index", "raft_applied_index", "journal_write_duration_seconds_count", "apply_duration_seconds_count", "apply_duration_seconds_sum" })
        {
            Assert.True(after[Series(node, grows)] > before[Series(node, grows)], grows);
        }

        Assert.InRange(after[Series(node, "raft_last_commit_age_seconds")]!.Value, 0, 60);
        Assert.True(after[Series(node, "journal_size_bytes")] > 0);

        // This cluster has no TLS, spaces, services, workflows or tables, and repeats no step; other tests have them.
        string[] idle =
        [
            "actorcluster_archive_lag_seconds", "actorcluster_archive_gap_age_seconds",
            "actorcluster_backup_age_seconds", "actorcluster_tls_expiry_timestamp_seconds", "actorcluster_saga_step_failures",
            "actorcluster_spaces", "actorcluster_space_has_leader", "actorcluster_space_is_leader", "actorcluster_space_applied_index",
            "actorcluster_space_quota_bytes", "actorcluster_space_rate_limit", "actorcluster_space_writes_queued",
            "actorcluster_space_writes_refused_total",
            "actorcluster_space_size_bytes", "actorcluster_workflow_queue_age_seconds", "actorcluster_workflow_activity_age_seconds",
            "actorcluster_table_check_progress", "actorcluster_table_lag", "actorcluster_table_parked_streams",
            "actorcluster_table_report_age_seconds", "actorcluster_table_state",
            "actorcluster_service_instance_state", "actorcluster_service_problem", "actorcluster_service_state",
            "actorcluster_service_missing_instances", "actorcluster_workflow_held_calls",
        ];
        Assert.Equal(idle.Order(), after.Types.Keys.Where(name => after.Types[name] != "histogram" && after.Of(name).Count == 0).Order());

        Assert.All(node.Replica.Metrics.Definitions, metric =>
            Assert.All(metric.Read(), sample => Assert.Equal(metric.Labels, sample.Tags.Select(tag => tag.Key))));

        var alerts = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "src/docs/operations/alerts.yml"));
        var series = after.Types.Keys.Concat(after.Types.Keys.SelectMany(name => new[] { $"{name}_bucket", $"{name}_sum", $"{name}_count" }));
        Assert.Empty(Named().Matches(alerts).Select(name => name.Value).Except(series));

        async Task<ParsedMetrics> ScrapeAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{node.Settings.Self.Http}/metrics");
            request.Headers.Accept.ParseAdd("application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5");
            using var response = await http.SendAsync(request);
            Assert.Equal("text/plain; version=0.0.4; charset=utf-8", response.Content.Headers.ContentType?.ToString());
            return ParsedMetrics.Parse(await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Listeners_tell_the_nodes_of_a_process_apart_and_lose_the_one_that_stops()
    {
        var gone = new ConcurrentDictionary<string, int>();
        var heard = new ConcurrentDictionary<(string Node, string Instrument), double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter.Name == "ActorCluster" && NodeOf(instrument.Meter.Tags!) is ['m', ..])
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.MeasurementsCompleted = (instrument, _) => gone.AddOrUpdate(NodeOf(instrument.Meter.Tags!), 1, (_, count) => count + 1);
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => heard[(NodeOf(tags.ToArray()), instrument.Name)] = value);
        await using var cluster = await StartAsync();
        listener.Start();
        var leader = await cluster.LeaderAsync();
        await Eventually.HoldsAsync("the meters are heard", () =>
        {
            listener.RecordObservableInstruments();
            return heard.Keys.Select(key => key.Node).Distinct().Count() == Names.Length;
        });
        await PublishAsync(leader, "a", 1);
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(node == leader ? 1 : 0, heard[(node.Name.Name, "actorcluster.raft.is_leader")]);
        }

        // The followers alone may have committed the event.
        await Eventually.HoldsAsync(
            "the leader writes", () => heard.ContainsKey((leader.Name.Name, "actorcluster.journal.write.duration")));
        var stopped = cluster.Nodes.First(node => node != leader);
        await cluster.KillAsync(stopped);
        await Eventually.HoldsAsync("its meter is gone", () => gone.GetValueOrDefault(stopped.Name.Name) == Read(leader).Types.Count);
        heard.Clear();
        listener.RecordObservableInstruments();
        Assert.DoesNotContain(stopped.Name.Name, heard.Keys.Select(key => key.Node));

        static string NodeOf(IEnumerable<KeyValuePair<string, object?>> tags) => (string)tags.Single(tag => tag.Key == "node").Value!;
    }

    private static Task<LocalCluster> StartAsync() =>
        LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, Names, Settings, Order);

    private static ParsedMetrics Read(ClusterNode node) => ParsedMetrics.Parse(string.Concat(node.Replica.Metrics.ToPrometheus()));

    private static string Series(ClusterNode node, string name, string? labels = null) =>
        $"actorcluster_{name}{{node=\"{node.Name}\"{(labels is null ? "" : $",{labels}")}}}";

    private static async Task PublishAsync(ClusterNode node, string topic, int count) =>
        Assert.Null((await node.Topics.PublishAsync(topic, [.. Enumerable.Range(0, count).Select(i => new NewEvent("", "", System.Text.Encoding.UTF8.GetBytes($$"""{"id": "{{i}}"}""")))])).Failure);

    /// <summary>An empty message to a method of gRPC.</summary>
    private static HttpRequestMessage Call(string address) => new(HttpMethod.Post, address)
    {
        Version = HttpVersion.Version20,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
    };

    [GeneratedRegex(@"\bactorcluster_\w+")]
    private static partial Regex Named();
}
