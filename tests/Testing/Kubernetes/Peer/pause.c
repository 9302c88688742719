// Holds a pod's namespaces until the sandbox is killed.
#include <unistd.h>

int main(void) {
  for (;;) pause();
}
