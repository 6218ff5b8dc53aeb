using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using ActorCluster.Core.Events;
using ActorCluster.Hocon;
using ActorCluster.Tests.Client;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class WebhookSecretsSpec
{
    [Fact]
    public async Task A_named_secret_is_read_for_each_request_and_its_absence_costs_no_attempt()
    {
        var requests = Channel.CreateUnbounded<Dictionary<string, string>>();
        await using var service = await ScriptedNode.StartAsync(HttpProtocols.Http1, context =>
            requests.Writer.WriteAsync(context.Request.Headers.ToDictionary(each => each.Key, each => $"{each.Value}")).AsTask());
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        var (file, url) = (Path.Combine(folder, "secret"), $"http://{service.Address}/mail");
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], $$"""
            events.secrets.mail { file = {{HoconWriter.Quote(file)}}, urls = ["{{url}}"] }
            """);
        var (node, topics) = (cluster.Nodes[0], cluster.Nodes[0].Topics);

        Assert.Contains("there is no secret 'other'", await RefusalAsync(new(url, "{secrets.other}")));
        Assert.Contains("may be used only for", await RefusalAsync(new($"{url}box", "{secrets.mail}")));
        await topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1, Webhook = new(url, "{secrets.mail}") });
        Assert.Equal("{secrets.mail}", (await topics.ListGroupsAsync("t"))[0].Options.Webhook!.Secret);

        await PublishAsync();
        await Eventually.HoldsAsync("a request fails", () => node.Breakers.Status().Any(breaker => breaker.Failed > 0));
        Save("whsec_Zmlyc3Q=\r\n");
        await ExpectAsync("t/g/1", "first");
        Save("second\n");
        await PublishAsync();
        await ExpectAsync("t/g/2", "second");

        Task PublishAsync() => topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray())])]);

        async Task<string> RefusalAsync(Webhook hook) =>
            (await Assert.ThrowsAsync<CommandFailedException>(() => topics.ConfigureGroupAsync("t", "g", new() { Webhook = hook })))
            .Message;

        void Save(string secret)
        {
            File.WriteAllText($"{file}.new", secret, Encoding.Unicode);
            File.Move($"{file}.new", file, overwrite: true);
        }

        async Task ExpectAsync(string id, string key)
        {
            var headers = await requests.Reader.ReadAsync().AsTask().WaitAsync(LocalCluster.Patience);
            var signed = $"{id}.{headers["webhook-timestamp"]}.{service.Calls.Last().Split(' ', 3)[2]}";
            var signature = Convert.ToBase64String(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(signed)));
            Assert.Equal(($"v1,{signature}", "ActorCluster"), (headers["webhook-signature"], headers["User-Agent"]));
        }
    }
}
