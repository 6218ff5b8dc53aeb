using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>What an earlier release said of its own data, held against what a node says of them now.</summary>
internal sealed class RecordedAnswers(string folder)
{
    private const string RunningSaga = "running-1";

    /// <summary>Compares all that <paramref name="node"/> has itself.</summary>
    public async Task CompareAsync(ClusterNode node)
    {
        await CompareKeysAsync(node, "keys.json", Revision.Newest);
        await CompareKeysAsync(node, "keys-at-20.json", new Revision(20));
        foreach (var topic in Read("topics.json")["topics"]!.AsArray().Select(topic => (string)topic!["topic"]!))
        {
            await CompareEventsAsync(node, topic);
        }

        await CompareGroupAsync(node, "billing");
        await CompareGroupAsync(node, "done");
        await CompareSagasAsync(node);
        await CompareReadModelAsync(node);
        var members = Read("members.json")["members"]!.AsArray().Select(member => $"{member!["name"]} {member["id"]} {member["role"]}");
        Assert.Equal(members, node.Members.Members.Select(member => $"{member.Name} {member.Id:x} {RoleOf(member.Name)}"));

        string RoleOf(NodeId member) => node.Members.IsLearner(member) ? "learner" : "voter";
    }

    private async Task CompareKeysAsync(ClusterNode node, string file, Revision at)
    {
        var recorded = Read(file)["kvs"]!.AsArray().Select(pair => Line(
            Bytes(pair!["key"]),
            (long)pair["create_revision"]!,
            (long)pair["mod_revision"]!,
            (long)pair["version"]!,
            Bytes(pair["value"])));
        var everything = new ReadRange(KeyRange.Prefix(default)) { Revision = at };
        var found = await AskAsync<RangeQueryResult>(node, new RangeQuery(everything));
        Assert.Equal(recorded, found.Range.KeyValues.Select(pair => Line(
            pair.Key.Span, pair.CreateRevision.Value, pair.ModRevision.Value, pair.Version, pair.Value.Span)));

        static string Line(ReadOnlySpan<byte> key, long created, long modified, long version, ReadOnlySpan<byte> value) =>
            $"{Convert.ToHexString(key)} created {created} modified {modified} version {version} value {Convert.ToHexString(value)}";
    }

    private async Task CompareEventsAsync(ClusterNode node, string topic)
    {
        var recorded = Read($"events-{topic}.json");
        var found = await AskAsync<EventsResult>(node, new EventsQuery(topic, Offset.First, int.MaxValue, int.MaxValue));
        Assert.Equal((long)recorded["lastOffset"]!, found.Last.Value);
        Assert.Equal(
            recorded["events"]!.AsArray().Select(each =>
                $"{each!["offset"]} {Milliseconds(each["at"])} {each["type"]} {each["key"]} {each["data"]!.ToJsonString()}"),
            found.Events.Select(each => $"{each.Offset} {each.AtUnixMs} {each.Type} {each.Key} {Json(each.Data).ToJsonString()}"));
    }

    private async Task CompareGroupAsync(ClusterNode node, string group)
    {
        var recorded = Read($"group-{group}.json");
        var found = await AskAsync<GroupResult>(node, new GroupQuery("orders", group));
        Assert.Equal((long)recorded["position"]!, found.Position.Value);
        Assert.Equal((long)recorded["lastOffset"]!, found.Last.Value);
        Assert.Equal(
            recorded["delivery"] is { } delivery
                ? new GroupDelivery((string)delivery["member"]!, new Offset((long)delivery["lastOffset"]!), Milliseconds(delivery["until"]))
                : null,
            found.Delivery);
    }

    /// <summary>All but the one that was running: it goes on as soon as there is a leader.</summary>
    private async Task CompareSagasAsync(ClusterNode node)
    {
        var recorded = Read("sagas.json")["sagas"]!.AsArray().Where(saga => (string)saga!["id"]! != RunningSaga);
        var found = (await AskAsync<SagasQueryResult>(node, new SagasQuery(null, int.MaxValue))).Sagas;
        Assert.Equal(
            recorded.Select(saga => saga!.ToJsonString()),
            found.Where(saga => saga.Id != RunningSaga).Select(saga =>
            {
                var json = SagaJson.Of(saga);
                json.Remove("stuck"); // The first release did not say it.
                return json.ToJsonString();
            }));
    }

    private async Task CompareReadModelAsync(ClusterNode node)
    {
        var recorded = Read("read-model.json");
        var table = await node.Queries.SelectAsync("select id, kind, total from orders order by id", int.MaxValue);
        Assert.Equal(recorded["columns"]!.ToJsonString(), JsonSerializer.Serialize(table.Columns));
        Assert.Equal(recorded["rows"]!.ToJsonString(), JsonSerializer.Serialize(table.Rows));
    }

    private static async Task<T> AskAsync<T>(ClusterNode node, Query query)
        where T : QueryResult => Assert.IsType<T>((await node.ReadAsync(query, Consistency.Local, CancellationToken.None)).Result);

    /// <summary>As the HTTP interface shows an event's data: text in base64 where they are no JSON.</summary>
    private static JsonNode Json(ReadOnlyMemory<byte> data)
    {
        try
        {
            return JsonNode.Parse(data.Span)!;
        }
        catch (JsonException)
        {
            return JsonValue.Create(Convert.ToBase64String(data.Span));
        }
    }

    private static byte[] Bytes(JsonNode? base64) => base64 is null ? [] : Convert.FromBase64String((string)base64!);

    private static long Milliseconds(JsonNode? time) => ((DateTimeOffset)time!).ToUnixTimeMilliseconds();

    private JsonNode Read(string file) => JsonNode.Parse(File.ReadAllText(Path.Combine(folder, file), Encoding.UTF8))!;
}
