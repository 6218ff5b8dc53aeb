using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Tests.Sagas;

/// <summary>
/// A service on a free port that answers as its query string says: code, body, type, loc (Location), after (Retry-After), cookie and packed
/// (Content-Encoding; gzip compresses the body, any other does not). cut=1 breaks its answer off. first=2 does all that for
/// two calls with the same key only, after which the code is that of then, or 200. It notes each call: method, path, body.
/// </summary>
internal sealed class TrialService : IDisposable
{
    private readonly WebApplication _web;
    private readonly ConcurrentDictionary<string, int> _counts = new();

    public TrialService()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.RequestHeaderEncodingSelector = _ => Encoding.UTF8;
        });
        _web = builder.Build();
        _web.Run(AnswerAsync);
        Task.Run(() => _web.StartAsync()).GetAwaiter().GetResult();
        Url = _web.Urls.Single();
    }

    public string Url { get; }

    public ConcurrentQueue<string> Calls { get; } = new();

    public ConcurrentQueue<string?> Cookies { get; } = new();

    /// <summary>The headers of each call, its names in order, with values in UTF-8.</summary>
    public ConcurrentQueue<string> Headers { get; } = new();

    public static int FreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    public void Dispose() => ((IDisposable)_web).Dispose();

    private async Task AnswerAsync(HttpContext context)
    {
        var (request, answer) = (context.Request, context.Response);
        using var reader = new StreamReader(request.Body);
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        Calls.Enqueue($"{request.Method} {path} {await reader.ReadToEndAsync()}".TrimEnd());
        Cookies.Enqueue(request.Headers.Cookie);
        var headers = request.Headers.Keys.Order(StringComparer.Ordinal).Select(name => $"{name}: {request.Headers[name]}");
        Headers.Enqueue(string.Join('\n', headers));
        var ask = HttpUtility.ParseQueryString(request.QueryString.ToString());
        var count = _counts.AddOrUpdate($"{path} {request.Headers["Idempotency-Key"]}", 1, (_, before) => before + 1);
        var isAsAsked = count <= int.Parse(ask["first"] ?? "1000", CultureInfo.InvariantCulture);
        var body = Encoding.Latin1.GetBytes(ask["size"] is { } size ? new string('x', int.Parse(size, CultureInfo.InvariantCulture)) : ask["body"] ?? "{}");
        answer.StatusCode = isAsAsked ? int.Parse(ask["code"] ?? "200", CultureInfo.InvariantCulture)
            : int.Parse(ask["then"] ?? "200", CultureInfo.InvariantCulture);
        answer.ContentType = ask["type"] ?? "application/json";
        foreach (var (name, header) in new[] { ("loc", "Location"), ("after", "Retry-After"), ("cookie", "Set-Cookie"), ("packed", "Content-Encoding") })
        {
            if (ask[name] is { } value)
            {
                answer.Headers[header] = value;
            }
        }

        if (ask["packed"] == "gzip")
        {
            using var packed = new MemoryStream();
            using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            {
                gzip.Write(body);
            }

            body = packed.ToArray();
        }

        // Kestrel closes the connection after a body that is too short.
        answer.ContentLength = body.Length + (ask["cut"] is null ? 0 : 1);
        await answer.Body.WriteAsync(body);
    }
}
