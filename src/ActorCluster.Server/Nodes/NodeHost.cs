using System.Net.Sockets;
using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Rejoin;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;
using Akka.Configuration;
using Akka.Remote;
using Serilog;
using Serilog.Events;

namespace ActorCluster.Server.Nodes;

/// <summary>One node as a process: the cluster's actors, the client interface and HTTP, until it is told to stop.</summary>
internal static class NodeHost
{
    private const long LogFileBytes = 16 * 1024 * 1024;
    private const int LogFiles = 4;

    /// <summary>Runs the node; ends with the exit code of the process.</summary>
    /// <param name="stopWithInput">Stop when standard input ends, which it does when the parent process does.</param>
    public static async Task<int> RunAsync(Config config, NodeId name, bool stopWithInput)
    {
        var settings = NodeSettings.Read(config, name);
        if (Stdio.IsOfProcess)
        {
            // Serilog writes to the console, and a parent process expects UTF-8.
            Console.SetOut(Stdio.Out);
        }

        Log.Logger = LogOf(settings);

        // Without a terminal SIGHUP means "reload": hooks send it after they have renewed a certificate or rotated logs.
        var isService = Console.IsInputRedirected && Console.IsOutputRedirected;
        using var stop = new StopSignal(stopWithInput, isService ? IgnoreHangUp : null);
        return await ServeAsync(config, settings, stop, isOfUp: stopWithInput, mayRejoin: true);
    }

    private static async Task<int> ServeAsync(Config config, NodeSettings settings, StopSignal stop, bool isOfUp, bool mayRejoin)
    {
        var name = settings.Name;
        try
        {
            var first = new FirstStart { IsEmbedded = false, Cancellation = stop.Token };
            var node = ClusterNode.Start(config, name, null, [], [], [], first: first);
            node.Checkup.Heap = settings.Memory.FullPercent > 0 ? HeapWatch.OfProcess(settings.Memory.FullPercent) : null;
            var links = new NodeLinks(node, settings);
            stop.Line += links.Take;
            await using var clients = await ClientListener.StartAsync(node);
            if (node.Failed is null)
            {
                Log.Information("{Node} serves clients at {Client} and HTTP at {Http}", name, settings.Self.Client, settings.Self.Http);
            }

            await using var kafka = await ListenForKafkaAsync(node, isOfUp);
            using var telemetry = TelemetryExport.Start(name);
            var ended = await Task.WhenAny(stop.WhenSignalled, node.WhenTerminated);
            var failed = ended == node.WhenTerminated;

            // Leadership goes first, while everything is still served; then the requests under way are answered; then the actors end.
            await node.StepAsideAsync();
            await Task.WhenAll(clients.StopAsync(), kafka?.DisposeAsync().AsTask() ?? Task.CompletedTask);
            telemetry?.Dispose();
            await node.StopAsync();
            if (!failed) return node.HasUnarchivedWrites ? ExitCodes.Failed : ExitCodes.Ok;
            if (mayRejoin && await RejoinAsync(node.RejoinUntil(stop.WhenSignalled)))
            {
                // A disk that damages the new data too needs an operator.
                Log.Logger = LogOf(settings);
                stop.Line -= links.Take;
                return await ServeAsync(config, settings, stop, isOfUp, mayRejoin: false);
            }

            Log.Fatal("{Node} stopped by itself: {Reason}", name, node.Failed?.What ?? "the reason stands above");
            return node.Failed?.Kind switch
            {
                NodeFailureKind.Removed => ExitCodes.Removed,
                NodeFailureKind.Refused or NodeFailureKind.Damaged => ExitCodes.WrongData,
                NodeFailureKind.NotAdmitted => ExitCodes.Refused,
                _ => ExitCodes.Failed,
            };
        }
        catch (IOException e) when (e.InnerException is Microsoft.AspNetCore.Connections.AddressInUseException)
        {
            Log.Fatal("{Node} cannot listen: {Reason}", name, e.Message);
            return ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            return ExitCodes.Ok;
        }
        catch (SocketException e)
        {
            Log.Fatal("{Node} cannot listen at {Client} and {Http}: {Reason}", name, settings.Self.Client, settings.Self.Http, e.Message);
            return ExitCodes.Failed;
        }
        catch (RemoteTransportException e)
        {
            Log.Fatal("{Node} cannot start: {Reason}", name, e.Message);
            return ExitCodes.Failed;
        }
        finally
        {
            await Log.CloseAndFlushAsync();
        }
    }

    /// <summary>A developer's machine may also run Kafka itself, which must not keep <c>up</c> from starting.</summary>
    private static async Task<KafkaListener?> ListenForKafkaAsync(ClusterNode node, bool isOfUp)
    {
        try
        {
            return node.Settings.Self.Kafka is null || node.Failed is not null ? null : await KafkaListener.StartAsync(node);
        }
        catch (IOException e) when (isOfUp)
        {
            Log.Warning("{Node} serves no Kafka clients: {Reason}", node.Name, e.Message);
            return null;
        }
        catch (SocketException e)
        {
            var reason = $"{node.Settings.Self.Kafka}, its kafka address: {e.Message}";
            throw new IOException(reason, new Microsoft.AspNetCore.Connections.AddressInUseException(reason, e));
        }
    }

    private static async Task<bool> RejoinAsync(AutomaticRejoin rejoin)
    {
        if (!rejoin.IsNeeded)
        {
            return false;
        }

        // The log's file is in the folder that is moved.
        var (isDone, text) = await rejoin.TryAsync(closeFiles: Log.CloseAndFlush);
        await Stdio.Error.WriteLineAsync($"warning: {text}");
        return isDone;
    }

    private static void IgnoreHangUp() =>
        Log.Information("SIGHUP is ignored: certificates are read for each new connection, and settings at the start");

    private static Serilog.ILogger LogOf(NodeSettings settings)
    {
        const string Line = "{Timestamp:HH:mm:ss.fff} {Level:u3} {Message:lj}{NewLine}{Exception}";
        var log = new LoggerConfiguration().MinimumLevel.Is(LevelOf(settings.Log.Level)).Enrich.With(new OneLineTexts()).WriteTo.Console(outputTemplate: Line);
        if (settings.Log.File is { } file)
        {
            WarnUnlessWritable(Path.Combine(settings.DataDirectory, file));
            log.WriteTo.File(
                Path.Combine(settings.DataDirectory, file), outputTemplate: "{Timestamp:yyyy-MM-dd} " + Line,
                fileSizeLimitBytes: LogFileBytes, rollOnFileSizeLimit: true, retainedFileCountLimit: LogFiles);
        }

        return log.CreateLogger();
    }

    /// <summary>Serilog keeps silent about a file that it cannot open.</summary>
    private static void WarnUnlessWritable(string file)
    {
        try
        {
            OwnerOnly.CreateFolder(Path.GetDirectoryName(file)!);
            File.Open(file, FileMode.Append, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Stdio.Error.WriteLine($"warning: actorcluster.log.file cannot be written: {cause.Message}");
        }
    }

    private static LogEventLevel LevelOf(string level) => level.ToUpperInvariant() switch
    {
        "DEBUG" => LogEventLevel.Debug,
        "INFO" => LogEventLevel.Information,
        "WARNING" => LogEventLevel.Warning,
        _ => LogEventLevel.Error,
    };
}
