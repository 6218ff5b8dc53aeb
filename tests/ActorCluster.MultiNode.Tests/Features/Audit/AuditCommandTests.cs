using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Audit;
using Akka.Actor;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Audit;

[Long]
public sealed class AuditCommandTests
{
    [Fact]
    public async Task A_change_is_logged_and_is_found_with_the_backup_and_the_restore_in_a_restored_cluster()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.log.level = INFO");
        var lines = new ConcurrentQueue<string>();
        node.Node.System.EventStream.Subscribe(node.Node.System.ActorOf(Props.Create<Listener>(lines)), typeof(Info));
        await RunAsync(node, "role", "add", "clerk");
        await Eventually.HoldsAsync("the record is logged", () => lines.Any(line => line.Contains("\"role.add\",\"target\":\"clerk\"")));
        var backup = Path.Combine(node.Folder, "backup");
        await RunAsync(node, "snapshot", "save", backup);

        await using var restored = new ServedNode("m", ServedNode.Member("m"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", backup, "--data", restored.Folder);
        await restored.StartAsync();
        var json = await RunAsync(restored, "audit", "--by", "(offline)", "--since", "1h", "--output", "json");

        var restore = Assert.Single(JsonSerializer.Deserialize<AuditReply>(json.Output, JsonSerializerOptions.Web)!.Records);
        Assert.Equal(("backup.restore", "m"), (restore.Action, restore.Node));
        Assert.Matches("127.0.0.1.*role.add.*succeeded.*clerk", (await RunAsync(restored, "audit", "--action", "role")).Output);
        Assert.Contains("older records", (await RunAsync(restored, "audit", "--limit", "1")).Error);
        Assert.Contains("backup.save", (await RunAsync(node, "audit")).Output);
    }

    private static Task<ToolResult> RunAsync(ServedNode node, params string[] arguments) =>
        MemberCommands.ToolAsync(0, [.. arguments, "--endpoints", node.Client]);

    private sealed class Listener(ConcurrentQueue<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Enqueue($"{((Info)message).Message}");
    }
}
