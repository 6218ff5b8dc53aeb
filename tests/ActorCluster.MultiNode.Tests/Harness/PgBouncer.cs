using ActorCluster.Server.Nodes;
using Npgsql;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>PgBouncer in transaction mode, on loopback, in front of one database of a <see cref="PostgresServer"/>.</summary>
internal sealed class PgBouncer : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-pgbouncer-");
    private readonly int _port = FreePorts.Take(1)[0];
    private readonly ChildProgram _program;

    public PgBouncer(string connectionString)
    {
        var server = new NpgsqlConnectionStringBuilder(connectionString);
        var file = Path.Combine(_folder.FullName, "pgbouncer.ini");
        File.WriteAllText(file, $"""
            [databases]
            {server.Database} = host={server.Host} port={server.Port} user={server.Username}

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {_port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction

            """);

        // It refuses to run as root.
        string[] user = Environment.UserName == "root" ? ["--user", "postgres"] : [];
        _program = new(ForeignProgram.Command("pgbouncer", [.. user, file]));
    }

    public string Address => $"127.0.0.1:{_port}";

    public Task WhenReadyAsync() => _program.WhenPrintedAsync("process up");

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
