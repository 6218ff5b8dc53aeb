using System.Net;
using System.Net.Sockets;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Akka.Configuration;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Replication;

/// <summary>A row that the disk has changed is found at the start, by its checksum.</summary>
public sealed class DamagedJournalSpec
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    [Fact]
    public async Task The_node_refuses_to_start_and_names_the_row_and_what_to_do()
    {
        var config = Config();
        var node = ClusterNode.Start(config, new NodeId("n1"));
        await node.WhenServing.WaitAsync(Patience);
        for (var i = 0; i < 5; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = ByteString.CopyFromUtf8("value") };
            Assert.Null((await node.ExecuteAsync(CommandBytes.Put(put.ToByteArray()), CancellationToken.None)).Failure);
        }

        await node.StopAsync();
        var database = Path.Combine(_folder, "n1", "journal.db");
        var damaged = DamagedRow.FlipABit(database);

        node = ClusterNode.Start(config, new NodeId("n1"));
        await node.WhenTerminated.WaitAsync(Patience);

        var what = node.Failed!.What;
        Assert.Contains($"database {database}, table journal, persistence id raft", what);
        Assert.Contains($"sequence number {damaged}: ", what);
        Assert.Contains("has a wrong checksum", what);
        Assert.Contains("must not be used; the other members go on without it", what);
        Assert.Contains("If it is the only member, or the majority is lost, restore a backup", what);
        Assert.EndsWith(what, (await Assert.ThrowsAsync<ReadUnavailableException>(() => node.WhenServing).WaitAsync(Patience)).Message);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_broken_page_of_the_registers_stops_the_node_too()
    {
        var config = Config();
        var node = ClusterNode.Start(config, new NodeId("n1"));
        await node.WhenServing.WaitAsync(Patience);
        var value = Enumerable.Repeat((byte)'x', 200_000).ToArray();
        Assert.Null((await node.Registers.SetAsync("k", value)).Failure);
        await node.StopAsync();

        // A long row is a chain of pages. Each begins with the number of the next one.
        var database = Path.Combine(_folder, "n1", "journal.db");
        var file = await File.ReadAllBytesAsync(database);
        var pageSize = (file[16] << 8) | file[17];
        var page = Enumerable.Range(1, (file.Length / pageSize) - 1)
            .First(each => !file.AsSpan((each * pageSize) + 4, pageSize - 4).ContainsAnyExcept((byte)'x'));
        file[page * pageSize] = 0x7f;
        await File.WriteAllBytesAsync(database, file);

        node = ClusterNode.Start(config, new NodeId("n1"));
        Assert.NotNull((await node.Registers.GetAsync("k")).Failure);
        await node.WhenTerminated.WaitAsync(Patience);
        Assert.Contains("The journal of registers cannot be read", node.Failed!.What);
        Assert.Contains("actorcluster member repair n1", node.Failed.What);
        Directory.Delete(_folder, recursive: true);
    }

    private Config Config()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        return ConfigurationFactory.ParseString($$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(_folder)}}
              journal.database = sqlite
              members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:{{port}}" }
            }
            akka.loggers = []
            akka.stdout-loglevel = OFF
            """);
    }
}
