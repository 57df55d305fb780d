# An image whose operator works, and whose members crash: only they use the entry point.
ARG BASE_IMAGE
ARG IMAGE
FROM localhost/${IMAGE}
ENTRYPOINT ["false"]
