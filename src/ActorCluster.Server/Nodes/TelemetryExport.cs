using System.Runtime.CompilerServices;
using ActorCluster.Core;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Serilog;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// Sends the node's metrics and traces to collectors of OpenTelemetry (OTLP), each where its usual environment variables name one: a collector of
/// the one must not be looked for because the other has one. Only then is OpenTelemetry loaded, which reads all variables but those named here.
/// </summary>
internal sealed class TelemetryExport : IDisposable
{
    private readonly MetricExport? _metrics;
    private readonly OpenTelemetrySdk? _traces;

    private TelemetryExport(MetricExport? metrics, OpenTelemetrySdk? traces) => (_metrics, _traces) = (metrics, traces);

    /// <summary>Begins to send.</summary>
    /// <returns>Ends it; null where no collector is named, or its address is wrong.</returns>
    public static IDisposable? Start(NodeId node)
    {
        var (metrics, traces) = (IsWanted("metrics", Environment.GetEnvironmentVariable), IsWanted("traces", Environment.GetEnvironmentVariable));
        return metrics || traces ? Begin(node, metrics, traces) : null;
    }

    /// <summary>Whether a collector is named for a signal.</summary>
    /// <param name="signal"><c>metrics</c> or <c>traces</c>.</param>
    /// <param name="read">Reads an environment variable.</param>
    internal static bool IsWanted(string signal, Func<string, string?> read)
    {
        var name = signal.ToUpperInvariant();
        string[] endpoints = [$"OTEL_EXPORTER_OTLP_{name}_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"];
        if (read($"OTEL_{name}_EXPORTER") == "none" || Array.Find(endpoints, each => read(each) is { Length: > 0 }) is not { } variable)
        {
            return false;
        }

        var value = read(variable);
        if (Uri.TryCreate(value, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https")
        {
            return true;
        }

        Log.Error("No {Signal} are sent: {Variable} is '{Value}', and must be a URL such as http://127.0.0.1:4317", signal, variable, value);
        return false;
    }

    /// <summary>Sends what is left, and ends.</summary>
    public void Dispose()
    {
        Parallel.Invoke(() => _metrics?.Dispose(), () => _traces?.TracerProvider.Shutdown(MetricExport.FlushTimeoutMs));
        _traces?.Dispose();
    }

    /// <summary>Apart, so that nobody loads OpenTelemetry who does not come here.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TelemetryExport Begin(NodeId node, bool metrics, bool traces)
    {
        const string Source = "ActorCluster";
        return new(
            metrics ? new MetricExport(Source, Configure) : null,
            traces ? OpenTelemetrySdk.Create(builder => Configure(builder.WithTracing(sources => sources.AddSource(Source)))) : null);

        void Configure(IOpenTelemetryBuilder builder) => builder
            .ConfigureResource(each => each.AddService("actorcluster", serviceInstanceId: node.Name).AddEnvironmentVariableDetector())
            .UseOtlpExporter();
    }
}
