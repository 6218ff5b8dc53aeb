using System.Text;

namespace ActorCluster.Server.Terminal;

/// <summary>
/// The standard streams of the running command. They are the process's own, unless <see cref="Redirect"/> has replaced them for the
/// current asynchronous flow, so one process can run several commands at the same time.
/// </summary>
internal static class Stdio
{
    private static readonly AsyncLocal<Streams?> Redirected = new();

    // The locale's encoding would lose letters of data that go to a file or a program.
    private static readonly Lazy<Streams> OfProcess = new(() => new Streams(
        Console.OpenStandardInput,
        Console.OpenStandardOutput(),
        Console.IsOutputRedirected && Console.OutputEncoding is not UTF8Encoding ? Utf8(Console.OpenStandardOutput()) : Console.Out,
        Console.IsErrorRedirected && Console.OutputEncoding is not UTF8Encoding ? Utf8(Console.OpenStandardError()) : Console.Error));

    public static TextWriter Out => Current.Out;

    public static TextWriter Error => Current.Error;

    /// <summary>Standard output for bytes that need not be text. The caller must not dispose of it.</summary>
    public static Stream RawOut => Current.RawOut;

    public static bool IsOfProcess => Redirected.Value is null;

    public static bool IsInputTerminal => IsOfProcess && !Console.IsInputRedirected;

    public static bool IsOutputTerminal => IsOfProcess && !Console.IsOutputRedirected;

    private static Streams Current => Redirected.Value ?? OfProcess.Value;

    /// <summary>Replaces the streams until the calling <c>async</c> method returns.</summary>
    public static void Redirect(Stream input, Stream output, Stream error) =>
        Redirected.Value = new Streams(() => input, output, Utf8(output), Utf8(error));

    /// <summary>Each reader takes standard input to its end, so a second one would take its data for empty.</summary>
    /// <exception cref="FormatException">It was opened before.</exception>
    public static Stream OpenInput()
    {
        var open = Current.OpenInput
            ?? throw new FormatException("standard input is needed twice: give the password in a file or in the environment");
        Current.OpenInput = null;
        return open();
    }

    /// <summary>The bytes of an argument, or all of standard input if it is "-".</summary>
    public static async Task<byte[]> ValueOfAsync(string argument, CancellationToken cancellation)
    {
        if (argument != "-")
        {
            return Encoding.UTF8.GetBytes(argument);
        }

        using var bytes = new MemoryStream();
        await OpenInput().CopyToAsync(bytes, cancellation);
        return bytes.ToArray();
    }

    private static TextWriter Utf8(Stream stream) =>
        TextWriter.Synchronized(new StreamWriter(stream, new UTF8Encoding(false)) { AutoFlush = true });

    private sealed record Streams(Func<Stream>? OpenInput, Stream RawOut, TextWriter Out, TextWriter Error)
    {
        public Func<Stream>? OpenInput { get; set; } = OpenInput;
    }
}
