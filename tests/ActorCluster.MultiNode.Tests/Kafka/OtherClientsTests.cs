using System.Runtime.CompilerServices;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
[Collection(nameof(KafkaNode))]
public sealed class OtherClientsTests(KafkaNode node)
{
    [FactNeeding("kafkajs")]
    public Task Kafkajs_produces_consumes_and_administers() => RunAsync("node", "uses-kafkajs.js");

    [FactNeeding("python3-kafka")]
    public Task The_client_for_Python_produces_consumes_and_administers() => RunAsync("python3-kafka", "uses_kafka.py");

    [FactNeeding("kcat")]
    public async Task Kcat_produces_and_consumes_in_a_group()
    {
        await KcatAsync("a:1\nb:2\n", "-P -t kcat -K : -z snappy");
        Assert.Equal("0a1,1b2,", await KcatAsync("", "-G kcat -X auto.offset.reset=earliest -e -f %o%k%s, kcat"));
        Assert.Contains("topic \"kcat\" with 1 partitions", await KcatAsync("", "-L"));
        Assert.Equal(2, (await node.Own.Topics.GetGroupAsync("kcat", "kcat"))?.Position);
    }

    private async Task<string> KcatAsync(string input, string arguments)
    {
        var result = await Tool.RunAsync(ForeignProgram.Command("kcat", ["-b", node.Address, .. arguments.Split(' ')]), input);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }

    private async Task RunAsync(string program, string script, [CallerFilePath] string test = "")
    {
        var result = await Tool.RunAsync(ForeignProgram.Command(program, Path.Combine(Path.GetDirectoryName(test)!, script), node.Address));
        Assert.True(result is { ExitCode: 0, Output: "done\n" }, result.ToString());
    }
}
