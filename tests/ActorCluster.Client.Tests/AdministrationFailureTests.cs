using System.IO.Compression;
using ActorCluster.Client;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class AdministrationFailureTests
{
    private const int Unavailable = 14;

    [Fact]
    public async Task A_backup_that_breaks_off_replaces_its_own_bytes_only()
    {
        await using var node = await ScriptedNode.StartAsync(Backup([1, 1, 1], Unavailable), Backup([2], status: 0));
        using var client = new ActorClusterClient(node.Address);
        using var file = new MemoryStream();
        file.WriteByte(9);
        Assert.Equal(1, (await client.Backups.SaveAsync(file)).Length);
        Assert.Equal([9, 2], file.ToArray());
    }

    [Fact]
    public async Task A_backup_that_breaks_off_fails_if_its_stream_cannot_seek()
    {
        await using var node = await ScriptedNode.StartAsync(Backup([1, 1, 1], Unavailable), Backup([2], status: 0));
        using var client = new ActorClusterClient(node.Address);
        await using var packed = new GZipStream(Stream.Null, CompressionMode.Compress);
        Assert.Contains("after 3 bytes", (await Assert.ThrowsAsync<ActorClusterException>(() => client.Backups.SaveAsync(packed))).Message);
    }

    [Fact]
    public async Task A_change_of_a_breaker_fails_unless_every_node_confirms_it()
    {
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.Json(200, """{"node": "n1", "breakers": []}"""));
        await using var busy = await ScriptedNode.StartAsync(ScriptedNode.Json(503, """{"error": "stopping", "code": "unavailable"}"""));
        using var client = new ActorClusterClient($"{well.Address},{busy.Address}");
        Assert.Equal(["stopping"], (await client.Breakers.ListAsync()).Errors);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Breakers.IsolateAsync("pay"));
    }

    private static Func<HttpContext, Task> Backup(byte[] blob, int status) => async context =>
    {
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync((byte[])[0, 0, 0, 0, (byte)(blob.Length + 2), 0x1A, (byte)blob.Length, .. blob]);
        context.Response.AppendTrailer("grpc-status", $"{status}");
    };
}
