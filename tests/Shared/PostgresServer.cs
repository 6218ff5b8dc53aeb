using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Xunit;

namespace ActorCluster.Tests.Harness;

/// <summary>The specs that share one PostgreSQL server; they run one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class PostgresCollection : ICollectionFixture<PostgresServer>
{
    public const string Name = "PostgreSQL";
}

/// <summary>
/// A PostgreSQL server of these specs' own: in a temporary directory, on a free port of 127.0.0.1, as an unprivileged user. It ends with
/// the fixture, and when the test process dies: then nobody holds the input of the shell that guards it.
/// </summary>
public sealed class PostgresServer : IDisposable
{
    private readonly string directory = Path.Combine(Path.GetTempPath(), $"akka-postgres-{Guid.NewGuid():N}");
    private int port;
    private Process? guard;
    private int databases;

    private static string Binaries => Path.GetDirectoryName(ForeignProgram.PathOf("postgres"))!;

    /// <summary>A connection string for a new, empty database. The first call starts the server.</summary>
    public string NewDatabase()
    {
        ForeignProgram.Require("postgres");
        if (!Directory.Exists(directory))
        {
            Initialize();
            Start();
        }

        var name = $"spec_{Interlocked.Increment(ref databases)}";
        Execute(ConnectionString("postgres"), $"CREATE DATABASE {name}");
        return ConnectionString(name);
    }

    /// <summary>Starts a copy of this running server, which streams its log under a name. The caller disposes of it.</summary>
    public PostgresServer StartStandby(string name)
    {
        var standby = new PostgresServer { port = FreePort() };
        using var copy = StartShell(
            $"\"{Binaries}/pg_basebackup\" -D '{standby.directory}' -d 'host=127.0.0.1 port={port} user=akka application_name={name}' " +
            $"--write-recovery-conf --checkpoint=fast > '{standby.directory}.log' 2>&1");
        copy.WaitForExit();
        if (copy.ExitCode != 0)
        {
            throw new InvalidOperationException($"pg_basebackup failed: {standby.ReadLog()}");
        }

        standby.Start();
        return standby;
    }

    /// <summary>Starts the server, and waits until it takes connections.</summary>
    public void Start()
    {
        guard = StartShell(
            $"\"{Binaries}/postgres\" -D '{directory}' -p {port} -c listen_addresses=127.0.0.1 -c unix_socket_directories='' " +
            $"< /dev/null >> '{directory}.log' 2>&1 & server=$!; read -r signal; kill -${{signal:-QUIT}} $server; wait $server");
        for (var deadline = DateTime.UtcNow.AddSeconds(60); ;)
        {
            try
            {
                Execute(ConnectionString("postgres"), "SELECT 1");
                return;
            }
            catch (NpgsqlException) when (DateTime.UtcNow < deadline && !guard.HasExited)
            {
                guard.WaitForExit(50); // not up yet
            }
            catch (NpgsqlException notUp)
            {
                throw new InvalidOperationException($"PostgreSQL does not start: {ReadLog()}", notUp);
            }
        }
    }

    /// <summary>Ends the server: QUIT as in a crash, INT in order.</summary>
    public void Stop(string signal)
    {
        guard!.StandardInput.WriteLine(signal);
        guard.WaitForExit();
        guard.Dispose();
        guard = null;
    }

    public static void Execute(string connectionString, string sql)
    {
        using var connection = new NpgsqlConnection(connectionString);
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        command.ExecuteNonQuery();
    }

    public static object? Query(string connectionString, string sql)
    {
        using var connection = new NpgsqlConnection(connectionString);
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        return command.ExecuteScalar();
    }

    public void Dispose()
    {
        if (guard is not null) Stop("QUIT");
        if (!Directory.Exists(directory)) return;
        Directory.Delete(directory, recursive: true);
        File.Delete($"{directory}.log");
    }

    private void Initialize()
    {
        port = FreePort();
        using var initdb = StartShell($"\"{Binaries}/initdb\" -D '{directory}' -U akka -A trust -E UTF8 --no-sync > '{directory}.log' 2>&1");
        initdb.WaitForExit();
        if (initdb.ExitCode != 0) throw new InvalidOperationException($"initdb failed: {ReadLog()}");
    }

    private string ConnectionString(string database) =>
        $"Host=127.0.0.1;Port={port};Username=akka;Database={database};Pooling=false;Command Timeout=60";

    /// <summary>The server refuses to run as root: then it runs as the user that its package makes.</summary>
    private static Process StartShell(string command)
    {
        var start = Environment.UserName == "root"
            ? ForeignProgram.Command("runuser", "-u", "postgres", "--", "sh", "-c", command)
            : ForeignProgram.Command("sh", "-c", command);
        (start.RedirectStandardInput, start.WorkingDirectory) = (true, Path.GetTempPath());
        return Process.Start(start)!;
    }

    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private string ReadLog() => File.Exists($"{directory}.log") ? File.ReadAllText($"{directory}.log") : "it wrote no log";
}
