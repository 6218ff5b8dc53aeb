using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.InProcess;

/// <summary>Takes the response of an <see cref="InProcessCall"/> to its client.</summary>
internal abstract class ResponseWriter : PipeWriter
{
    /// <summary>Room for the headers of a read.</summary>
    private const int UsualHeaders = 11;

    public int StatusCode { get; set; } = StatusCodes.Status200OK;

    public IHeaderDictionary Headers { get; set; } = new HeaderDictionary(UsualHeaders);

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public bool HasStarted { get; protected set; }

    public abstract CancellationToken Aborted { get; }

    public override bool CanGetUnflushedBytes => true;

    /// <summary>Either side may call this, on any thread.</summary>
    public abstract void Abort();

    /// <summary>Sends the rest of the response, and its trailers.</summary>
    public abstract Task EndAsync();
}
