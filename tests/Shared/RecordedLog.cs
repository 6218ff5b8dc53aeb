using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Tests.Harness;

/// <summary>Keeps a host's warnings and errors, each as "level: message exception".</summary>
internal sealed class RecordedLog : ILoggerProvider, ILogger
{
    public ConcurrentQueue<string> Lines { get; } = new();

    public Task WaitForAsync(string text) => Eventually.HoldsAsync($"the log has '{text}'", () => Lines.Any(line => line.Contains(text)));

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> format)
    {
        if (IsEnabled(logLevel))
        {
            Lines.Enqueue($"{logLevel}: {format(state, exception)} {exception?.Message}");
        }
    }

    public void Dispose()
    {
    }
}
